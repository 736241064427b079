defaults:
  - /clip/file@_here_
  - override /edit@_global_.edit: nada_pixar
path: data/people/speaker.mp4
start: 64
num_frames: 32
licence: github.com/timroelofs123/face_reaging, MIT
