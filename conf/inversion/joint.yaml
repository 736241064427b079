# Optimise the codes of all frames together, so that they reproduce the person and each frame's expression.
# Then fit noise maps for the detail that codes can't hold. These maps vary slightly as the face moves.
# The finest map is fitted last, by itself.
_target_: tempcons.editing.inversion.methods.Joint
pivot: encoder
codes:
  steps: ${oc.select:budget.inversion.codes_steps,26}  # up to twice as many for a face with varied motion
  # The steps of the coarse pass, which uses the low-resolution proxy, as a multiple of the steps above.
  rough_ratio: ${oc.select:budget.inversion.rough_ratio,3.5}
  components: 60
  moving_rows: 8
  lr: 6.0e-2
  motion_lr: 1.3e-2
  lambda_typical: 2.6e-2
noise:
  steps: ${oc.select:budget.inversion.noise_steps,48}
  sizes: [16, 32, 64]
  changes: 6
  finest_size: 128
  finest_ratio: 1.3
  lr: 4.0e-2
  lambda_l2: 20.0
  lambda_lpips: 1.0
