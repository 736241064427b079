defaults:
  - /clip/file@_here_
  - override /edit@_global_.edit: nada_elf
path: data/people/hat_beard.mp4
start: 3
num_frames: 32
licence: github.com/InterDigitalInc/latent-transformer, for evaluation only
