# @package _global_
# The paper's in-domain learning rate.
phase2:
  lr: 1.0e-4
