# @package _global_
# The paper as it is written, without our additions or a family's calibration, on any family's networks.
# It keeps fixed_anchor, without which phase 1 can erase the face. docs/method.md lists what else differs.
defaults:
  - paper
  - _self_
  - override /stitch: paper
recipe: paper_literal
anchor_window: null  # one anchor for each scene
align:
  steady_s: 0.0  # the crop follows the landmarks
lambda_photo: 1.0
lambda_eps: 10.0
lambda_m: ${domain.paper_literal.lambda_m}
lambda_l1: 0.0
r_factor: 1.0
mask_eps: false
mask_parts: false
last_layer: null
phase1:
  warm_up: 0.0
phase2:
  lr: ${domain.paper_literal.phase2.lr}
  schedule: constant
  warm_up: 0.0
