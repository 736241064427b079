# Pivotal tuning (Section 4.1): an encoder gives each frame its code, and the generator's weights are tuned on the clip.
# ${oc.select:family.inversion.NAME,VALUE} is the family's value if it has one, and else VALUE.
# Each VALUE is PTI's published one. The number of passes is that of the paper's released code.
_target_: tempcons.editing.inversion.methods.PTI
pivot: ${oc.select:family.inversion.encoder,e4e}  # or restyle_psp, restyle_e4e, optimization
pivotal:
  # The steps hold for 32 frames, and grow with the clip. So 6400 steps are 200 passes over any clip.
  steps: ${oc.select:budget.inversion.pivotal_steps,${oc.select:family.inversion.pivotal_steps,6400}}
  batch: 1
  lr: ${oc.select:family.inversion.pivotal_lr,3.0e-4}
  lambda_l2: 1.0
  lambda_lpips: 1.0
  # PTI's paper uses this term, and its released code disables it.
  # 0 halves the time, but gives paler rims and thinner beards.
  lambda_r: 1.0
