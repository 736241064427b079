defaults:
  - /clip/file@_here_
  - override /edit@_global_.edit: surprised
path: data/people/turn_long_hair.mp4
start: 15
num_frames: 32
licence: github.com/celebv-text/celebv-text.github.io, for non-commercial research
