defaults:
  - /clip/file@_here_
  - override /edit@_global_.edit: nada_zombie
path: data/people/thumbs_up.mp4
start: 24
num_frames: 32
licence: github.com/celebv-text/celebv-text.github.io, for non-commercial research
