# Optimise the codes of all frames together, so that they reproduce the person and each frame's expression.
# Each frame then gets noise maps with all that its code misses, such as a hand, a tongue or the background.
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
detail: true  # the detail encoder gives each frame its own noise maps; only the default generator has one
