defaults:
  - /clip/file@_here_
  - override /edit@_global_.edit: nada_zombie
path: data/people/locs_grimace.mp4
start: 0
num_frames: 32
licence: github.com/bytedance/X-Portrait, Apache-2.0
