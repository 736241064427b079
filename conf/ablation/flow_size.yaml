# @package _global_
# Flow, L_photo and the metrics are computed at 256 px, as in the paper.
family:
  flow:
    size: 256
