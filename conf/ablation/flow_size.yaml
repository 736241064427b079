# @package _global_
# Flow, L_photo and the metrics at the paper's 256 px.
family:
  flow:
    size: 256
