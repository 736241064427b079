defaults:
  - /clip/file@_here_
  - override /edit@_global_.edit: nada_sketch
path: data/people/lively.mp4
start: 34
num_frames: 32
licence: github.com/KwaiVGI/LivePortrait, MIT
