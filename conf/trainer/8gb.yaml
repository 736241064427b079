# A GPU with 8 GB: gradient checkpointing and half precision, which makes flow less accurate.
defaults: [default]
name: 8gb
accelerator: gpu
precision: bf16-mixed
checkpointing: true
workers: 1
