defaults:
  - /clip/file@_here_
  - override /edit@_global_.edit: eyeglasses
path: data/people/fringe.mp4
start: 14
num_frames: 32
licence: github.com/harlanhong/ACTalker, which states no licence
