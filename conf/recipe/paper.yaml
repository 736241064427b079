# @package _global_
# The losses of Xu, AlBahar and Huang (ECCV 2022, Eq. 3, 5 and 8), with the paper's weights.
# recipe=paper_literal also leaves out the few additions that are marked below.
# The values that depend on the domain are in conf/domain. "Not given" marks a value that the paper doesn't state.
# ${oc.select:family.calibration.NAME,VALUE} is the family's calibrated value if it has one, and else the paper's VALUE.
recipe: paper
every_frame: true         # render all frames, not only reference frames
residual_motion: false    # the paper has no motion step
alpha: ${oc.select:edit.recipes.paper.alpha,0.04}  # Sections 4.2, 4.3
lambda_photo: ${oc.select:family.calibration.lambda_photo,1.0}
lambda_eps: ${oc.select:family.calibration.lambda_eps,10.0}  # Section 3.3
lambda_rf: 0.1            # Section 3.3
lambda_r: 200.0           # Sections 4.2, 4.3
r_factor: 0.1             # as in the released code; Eq. 7 has no factor
lambda_m: ${domain.paper.lambda_m}
lambda_m_phase1: 0.0
lambda_l1: 1.0            # not in the paper; LPIPS alone hardly sees colour
lambda_target: 0.0
lambda_sharp: 0.0
target_anchor: 0.0
target_data: 0.0
pairs: anchor             # Section 3.2
fixed_anchor: true        # as in the released code; otherwise L_eps turns both images into noise
pairs_per_step: 1         # not given; the released code supports only 1
regularise_every: 1
first_layer: 0
last_layer: ${oc.select:family.calibration.last_layer,null}
frozen_share: ${domain.paper.frozen_share}
visibility: 10.0          # Section 3.2
outside_power: 1.0        # Eq. 6
mask_eps: true            # as in the released code
mask_parts: true          # not in the paper; it keeps blinks and teeth
detach_masks: true        # not given
mapper: levels
mapper_levels: null       # the edit's, as in the released code; most in-domain edits have no fine level
thumbnails: false
mapper_init: zero         # not given
phase1:
  lr: ${domain.paper.phase1.lr}
  epochs: ${domain.paper.phase1.epochs}
  schedule: constant
  warm_up: 0.05           # not in the paper
  kernel_lr: null
phase2:
  lr: ${domain.paper.phase2.lr}
  epochs: ${domain.paper.phase2.epochs}
  schedule: ${oc.select:family.calibration.phase2_schedule,constant}
  warm_up: 0.05           # not in the paper
  kernel_lr: null
