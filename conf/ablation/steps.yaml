# @package _global_
# Three times as many steps, which is what a clip of three times the length would get.
phase2:
  epochs: 15
