# PTI, starting from e4e's codes (Section 4.1). The settings are PTI's published ones.
# The number of passes is that of the paper's released code.
_target_: tempcons.editing.inversion.methods.PTI
pivot: e4e  # or restyle_psp, restyle_e4e, optimization
pivotal:
  steps: ${oc.select:budget.inversion.pivotal_steps,6400}  # for 32 frames; every clip gets 200 passes
  batch: 1
  lr: 3.0e-4
  lambda_l2: 1.0
  lambda_lpips: 1.0
  lambda_r: 1.0    # used in PTI's paper, but disabled in its released code
