# Run on the CPU, even if there is a GPU.
defaults: [default]
name: cpu
accelerator: cpu
