defaults:
  - /clip/file@_here_
  - override /edit@_global_.edit: angry
path: data/people/phone_at_cheek.mp4
start: 6
num_frames: 32
licence: github.com/celebv-text/celebv-text.github.io, for non-commercial research
