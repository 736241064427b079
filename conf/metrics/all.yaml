# @package _global_
# Render and measure every frame in every phase, not only keyframes or a sample of a long clip.
every_frame: true
