# A GPU with 12 GB: gradient checkpointing recomputes activations to save memory.
defaults: [default]
name: 12gb
accelerator: gpu
checkpointing: true
workers: 1
