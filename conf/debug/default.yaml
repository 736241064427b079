# @package _global_
# Run every stage on six frames, with a few steps each. This shows whether your code works.
# The images are blurry, and the metrics mean little.
clip:
  num_frames: 6
budget:
  inversion: {codes_steps: 2, projection_steps: 6, pivotal_steps: 16}
phase1: {epochs: 1, steps: 3}
phase2: {epochs: 1, steps: 3}
