defaults:
  - /clip/file@_here_
  - override /edit@_global_.edit: nada_sketch
path: data/people/street_selfie.mp4
start: 29
num_frames: 32
licence: github.com/celebv-text/celebv-text.github.io, for non-commercial research
