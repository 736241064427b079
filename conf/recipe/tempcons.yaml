# @package _global_
# The paper's objective, with what improves it: neighbour pairs, a target solved along the flow, a term for detail, an
# MLP that reads motion, and Muon for the generator's kernels. Values may differ by domain (in, out) or edit.
# Layers on the mesh (mesh) average their keyframes, so they need fewer steps.
recipe: tempcons
alpha: {in: 0.04, out: 0.04, eyeglasses: 0.12}
lambda_photo: 40.0
lambda_eps: 1.0  # the paper's 10 also stills the head
lambda_rf: 0.1
lambda_r: 50.0
lambda_m: 0.0
lambda_target: 200.0
lambda_sharp: 8.0
target_anchor: {in: 2.5, out: 7.0, eyeglasses: 4.0}
target_data: {in: 0.4, out: 0.7}
pairs: both
fixed_anchor: false
pairs_per_step: 1
regularise_every: 4
first_layer: 5
last_layer: null
frozen_share: 0.0
visibility: 10.0
outside_power: 1.0
detach_masks: true
mapper: motion
mapper_init: zero
thumbnails: true
phase1:
  lr: {in: 6.0, out: 6.0, eyeglasses: 3.5}
  epochs: 2
  schedule: cosine
  kernel_lr: null
  steps: {in: 36, out: 12, mesh: 12}
  patch: {in: 1.0, out: 0.5, ffhq: 1.0}  # neither the proxy nor StyleGAN2 is much faster on a patch
phase2:
  lr: 1.0e-3
  epochs: 1
  schedule: cosine
  kernel_lr: 2.0e-2
  steps: {in: 24, out: 80, mesh: 14}
  patch: {in: 1.0, out: 0.5, mesh: 0.625, ffhq: 1.0}
