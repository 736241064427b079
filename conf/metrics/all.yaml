# @package _global_
# Every frame is drawn and measured in every phase, not a sample of them.
every_frame: true
