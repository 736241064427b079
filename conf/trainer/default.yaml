# A GPU if there is one. trainer=8gb, 12gb, 24gb: for GPUs of that memory; trainer=cpu: none.
name: default
accelerator: auto
devices: 1  # that share the pairs of one clip; in a sweep every job has one
precision: auto  # bf16-mixed on a CPU that has instructions for it, else 32-true
num_threads: null
checkpointing: false
workers: 0
