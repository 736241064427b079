# @package _global_
# Layers up to 128 px are tuned.
last_layer: null
