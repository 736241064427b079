# @package _global_
# A constant learning rate, as in the paper.
phase2:
  schedule: constant
