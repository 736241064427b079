defaults:
  - /clip/file@_here_
  - override /edit@_global_.edit: nada_disney_princess
path: data/people/glasses_beard.mp4
start: 14
num_frames: 32
licence: github.com/celebv-text/celebv-text.github.io, for non-commercial research
