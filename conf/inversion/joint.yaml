# Codes of the whole clip at once, which draw the person with each frame's expression; then noise images, one for each
# channel, learn what codes can't draw, and change a little as the face moves. The finest learn last, alone.
name: joint
pivot: encoder
codes:
  steps: 26  # up to twice as many for a face that moves in many ways
  rough_ratio: 3.5  # steps on thumbnails before, for each of these
  components: 60
  moving_rows: 8
  lr: 6.0e-2
  motion_lr: 1.3e-2
  lambda_typical: 2.6e-2
noise:
  steps: 48
  sizes: [16, 32, 64]
  changes: 6
  finest_size: 128
  finest_ratio: 1.3
  lr: 4.0e-2
  lambda_l2: 20.0
  lambda_lpips: 1.0
