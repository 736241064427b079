defaults:
  - /clip/file@_here_
  - override /edit@_global_.edit: nada_pixar
path: data/people/headscarf_rose.mp4
start: 0
num_frames: 32
licence: github.com/celebv-text/celebv-text.github.io, for non-commercial research
