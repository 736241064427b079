# @package _global_
# Render and measure every frame in every phase, not only keyframes.
every_frame: true
