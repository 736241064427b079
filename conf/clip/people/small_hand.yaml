defaults:
  - /clip/file@_here_
  - override /edit@_global_.edit: nada_elf
path: data/people/small_hand.mp4
start: 9
num_frames: 32
licence: github.com/intel-iot-devkit/sample-videos, CC BY 4.0
