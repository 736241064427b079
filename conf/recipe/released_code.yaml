# @package _global_
# Settings of the paper's released code (Twizwei/VideoEditGAN, 7b14f41). Out-of-domain it can't run as released; those
# values are the ones that its script names.
recipe: released_code
every_frame: true
alpha: {in: 0.04, out: 0.04, eyeglasses: 0.05}
lambda_photo: 1.0
lambda_eps: 10.0
lambda_rf: 0.2
lambda_r: {in: 100.0, out: 200.0}
lambda_m: 7.5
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
detach_masks: false
mapper: levels
thumbnails: false
mapper_init: random
phase1:
  lr: {in: 1.0e-3, out: 1.0e-5}
  epochs: {in: 10, out: 5}
  schedule: constant
  kernel_lr: null
phase2:
  lr: {in: 1.0e-4, out: 2.0e-4}
  epochs: {in: 3, out: 10}
  schedule: constant
  kernel_lr: null
