defaults:
  - /clip/file@_here_
  - override /edit@_global_.edit: nada_disney_princess
path: data/people/slow_blink.mp4
start: 0
num_frames: 32
licence: github.com/KwaiVGI/LivePortrait, MIT
