# standard on a CPU. A run on a GPU takes the values of thorough in place of these.
defaults: [standard, _self_]
name: auto
