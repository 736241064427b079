defaults:
  - /clip/file@_here_
  - override /edit@_global_.edit: eyeglasses
path: data/people/ravdess_sad.mp4
start: 28
num_frames: 32
licence: RAVDESS (Livingstone and Russo 2018), CC BY-NC-SA 4.0
