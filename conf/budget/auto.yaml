# Use the budget standard on a CPU, and thorough on a GPU. The run chooses when it starts. Values that you set win.
defaults: [standard, _self_]
name: auto
