# @package _global_
# Render and measure every frame in every phase, not only reference frames or a sample of a long clip.
every_frame: true
