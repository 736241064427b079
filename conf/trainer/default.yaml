# Use a GPU if there is one. trainer=8gb, 12gb and 24gb suit GPUs with that much memory; trainer=cpu uses none.
# Any other argument of Lightning's Trainer reaches both phases: +trainer.gradient_clip_val=1
name: default
accelerator: auto
devices: 1  # the frame pairs of a clip are split across these; -1 takes all GPUs; in a sweep, each job uses one
precision: auto  # bf16-mixed on a CPU that has instructions for it, else 32-true
num_threads: null
checkpointing: false
workers: 0
