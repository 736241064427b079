# @package _global_
# The settings of the paper's released code (Twizwei/VideoEditGAN, 7b14f41).
# The values that depend on the domain are in conf/domain.
recipe: released_code
every_frame: true
residual_motion: false
alpha: ${oc.select:edit.recipes.released_code.alpha,0.04}
lambda_photo: 1.0
lambda_eps: 10.0
lambda_rf: 0.2
lambda_r: ${domain.released_code.lambda_r}
r_factor: 0.1
lambda_m: ${domain.released_code.lambda_m}
lambda_m_phase1: ${domain.released_code.lambda_m_phase1}
lambda_l1: 1.0
lambda_target: 0.0
lambda_sharp: 0.0
target_anchor: 0.0
target_data: 0.0
pairs: anchor
fixed_anchor: true
pairs_per_step: 1
regularise_every: 1
first_layer: 0
last_layer: null
frozen_share: 0.0
visibility: 5.0
outside_power: 4.0
mask_eps: true
mask_parts: true
detach_masks: false
mapper: levels
mapper_levels: null
thumbnails: false
mapper_init: random
phase1:
  lr: ${domain.released_code.phase1.lr}
  epochs: ${domain.released_code.phase1.epochs}
  schedule: constant
  warm_up: 0.05
  kernel_lr: null
phase2:
  lr: ${domain.released_code.phase2.lr}
  epochs: ${domain.released_code.phase2.epochs}
  schedule: constant
  warm_up: 0.05
  kernel_lr: null
