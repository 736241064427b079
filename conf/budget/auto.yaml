# Use the budget standard on a CPU, and thorough on a GPU.
defaults: [standard, _self_]
name: auto
