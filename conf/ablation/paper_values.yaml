# @package _global_
# Every value is the paper's.
family:
  calibration: null
