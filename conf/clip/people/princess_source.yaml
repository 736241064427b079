defaults:
  - /clip/file@_here_
  - override /edit@_global_.edit: beard
path: data/people/princess_source.mp4
start: 33
num_frames: 32
licence: RAVDESS (Livingstone and Russo 2018), CC BY-NC-SA 4.0
