# Split the frame pairs of a clip across all GPUs of this machine, with DistributedDataParallel.
defaults: [default]
name: ddp
accelerator: gpu
devices: -1
