# Optimise the codes of all frames together, so that they reproduce the person and each frame's expression.
# Then fit noise maps for the detail that codes can't hold. These maps vary slightly as the face moves.
# The finest map is fitted last, by itself.
# The numbers of steps hold for a clip of 32 frames, and are scaled for other lengths.
_target_: tempcons.editing.inversion.methods.Joint
pivot: encoder
codes:
  steps: ${oc.select:budget.inversion.codes_steps,26}  # up to twice as many for a face with varied motion
  # The steps of the coarse pass, which uses the low-resolution proxy, as a multiple of the steps above. 0 skips it.
  rough_ratio: ${oc.select:budget.inversion.rough_ratio,3.5}
  components: 60  # principal components that describe the clip's motion
  moving_rows: 8  # the leading rows of W+ that may differ between frames
  lr: 6.0e-2  # for the part of the code that all frames share
  motion_lr: 1.3e-2  # for the part that follows the motion
  lambda_typical: 2.6e-2  # weight of the pull towards the generator's typical codes
noise:
  steps: ${oc.select:budget.inversion.noise_steps,48}
  sizes: [16, 32, 64]  # resolutions whose maps are fitted together
  changes: 6  # principal components that describe how the maps change with the face's motion
  finest_size: 128  # resolution of the map that is fitted last
  finest_ratio: 1.3  # its steps, as a multiple of the steps above
  lr: 4.0e-2
  lambda_l2: 20.0  # weight of the squared error
  lambda_lpips: 1.0
