defaults:
  - /clip/file@_here_
  - override /edit@_global_.edit: depp
path: data/people/eyeglasses_source.mp4
start: 16
num_frames: 32
licence: github.com/video-edit-gan/video-edit-gan.github.io, CC BY-SA 4.0
