# Deep Video Prior (Lei 2020), trained on the clip from scratch. The values are those of its released code.
dvp:
  epochs: 25
  lr: 1.0e-4
  lambda_perceptual: 0.1  # the weight of LPIPS, which replaces the released code's VGG-19 features
  coarse_to_fine: true
  width: 32
