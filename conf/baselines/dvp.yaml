# Deep Video Prior (Lei 2020), trained on the clip from scratch. The values are those of its released code, except for
# the perceptual loss. An epoch is one pass over the clip, so a short clip gets few updates: 48 frames get about half as
# many as the paper's clips did.
dvp:
  epochs: 25
  lr: 1.0e-4
  lambda_perceptual: 0.1  # our own weight of LPIPS, which replaces the released code's VGG-19 features
  coarse_to_fine: true
  width: 32
