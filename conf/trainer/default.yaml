# Use a GPU if there is one. trainer=8gb, 12gb and 24gb suit GPUs with that much memory, and trainer=cpu uses no GPU.
# Both phases also take any other argument of Lightning's Trainer, such as +trainer.gradient_clip_val=1.
name: default
accelerator: auto
# The number of devices that share the frame pairs of a clip; -1 takes all GPUs.
devices: 1
precision: auto  # bf16-mixed on a CPU that has instructions for it, else 32-true
num_threads: null
checkpointing: false
workers: 0
# Each phase ends with the state that a ModelCheckpoint among the callbacks found best, instead of its last one.
restore_best: false
