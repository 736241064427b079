defaults:
  - /clip/file@_here_
  - override /edit@_global_.edit: depp
path: data/people/profile.mp4
start: 14
num_frames: 32
licence: github.com/celebv-text/celebv-text.github.io, for non-commercial research
