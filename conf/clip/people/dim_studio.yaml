defaults:
  - /clip/file@_here_
  - override /edit@_global_.edit: angry
path: data/people/dim_studio.mp4
start: 0
num_frames: 32
licence: MEAD, by way of github.com/filby89/spectre, CC BY-NC-SA 4.0
