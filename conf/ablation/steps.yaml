# @package _global_
# Three times as many steps, as a clip three times as long has.
phase2:
  epochs: 15
