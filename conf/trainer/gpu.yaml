# Run on one GPU, and fail if there is none.
defaults: [default]
name: gpu
accelerator: gpu
