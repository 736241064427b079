# @package _global_
# The default recipe (docs/method.md). It adds these to the paper's objective:
# - calm codes, at which phase 1 starts, and a target video that each phase stays close to;
# - pairs of neighbouring frames;
# - a loss that keeps the detail;
# - an MLP that reads the motion of the codes;
# - the optimiser Muon for the generator's kernels;
# - the motion step after the phases, unless each frame has its own detail.
# The values that depend on the domain are in conf/domain.
# ${oc.select:NAME,VALUE} is the value NAME from the edit's or the family's file. If that file has none, it is VALUE.
recipe: tempcons
# The furthest that phase 1 may move a code, in standard deviations of W (consistency/additions/step_size.py).
alpha: ${oc.select:edit.recipes.tempcons.alpha,0.12}
lambda_photo: ${domain.tempcons.lambda_photo}
lambda_eps: 1.0  # the paper's value, 10, also damps the head's motion
lambda_rf: 0.1
lambda_r: 20.0
r_factor: 0.1
# Each step pulls the weights back towards the original ones, by weight_decay times lambda_r. Muon's steps have the same
# length whatever the loss is, so without this decay a larger lambda_r wouldn't reduce the drift.
weight_decay: 1.2e-4
max_r_weight: null  # with a limit, a larger lambda_r would raise only the decay
full_step_r_weight: 20.0  # a stronger L_r would make Muon's steps overshoot, so they are shortened
lambda_m: 0.0
lambda_m_phase1: 0.0
lambda_l1: 1.0
lambda_target: 200.0
lambda_sharp: 16.0  # repeating patterns don't count as detail; otherwise the generator would hatch the skin
min_sharpness: 0.9  # relative to the direct edit; a phase that ends with less is partly undone
# The next three settings apply only to a solved target; see mapper_init.
target_solver: ${oc.select:family.recipes.tempcons.target_solver,registered_mean}  # or steady
target_anchor: ${oc.select:edit.recipes.tempcons.target_anchor,${domain.tempcons.target_anchor}}
target_data: ${oc.select:family.recipes.tempcons.target_data,${domain.tempcons.target_data}}
target_pixels: 0.0  # adds the pixels' error to phase 1's distance from the target; spatial codes need that
pairs: both  # two thirds of the pairs have the anchor, and one third are neighbouring frames
fixed_anchor: false
typical_anchor: true  # the anchor is a still frame with open eyes and a typical pose, not the middle frame
rare_frames: true  # every third step favours rare frames, because a blink may be two frames in a hundred
pairs_per_step: 1
regularise_every: 4  # L_r is computed in every fourth step, on patches that take turns to cover the crop
first_layer: ${oc.select:family.recipes.tempcons.first_layer,5}
last_layer: null
frozen_share: 0.0
visibility: 10.0
outside_power: 1.0
mask_eps: true
mask_parts: true
detach_masks: true
# This MLP reads how a frame's code differs from the other codes. The paper's MLP (levels) reads the code itself.
# Preconditioned gradient descent trains it instead of Adam, so phase1.lr has another scale than in the paper.
mapper: motion
mapper_levels: [coarse, medium, fine]  # for mapper=levels
# With "calm", phase 1 starts at codes that change little over time, and each phase's target is its own start. That
# needs neighbouring frames and their source. Otherwise, or with "solved", a target is solved, and phase 1 starts at the
# residuals that ridge regression finds for it. The ridge grows with lambda_rf / alpha.
mapper_init: ${domain.tempcons.mapper_init}
calm_lr_factor: 0.1  # at the calm codes, phase 1 trains at this times phase1.lr; with more, its steps add flicker
thumbnails: ${budget.thumbnails}  # in-domain, phase 1 trains on the generator's low-resolution proxy
residual_motion: null
# Devices that divide a phase's steps multiply its learning rates and weight decay by their number to this power.
device_lr_power: 0.5
# With a patch below 1, a step renders only one square of both frames. The four corners take turns, and every third step
# takes the eyes and the mouth.
phase1:
  lr: ${oc.select:edit.recipes.tempcons.phase1_lr,6.0}
  epochs: 2
  schedule: cosine
  warm_up: 0.05
  kernel_lr: null
  steps: ${domain.tempcons.phase1.steps}
  detail_factor: ${oc.select:budget.detail_factor,1.0}
  growth: ${budget.growth}
  divide_steps: ${oc.select:budget.divide_steps,true}
  patch: ${oc.select:family.recipes.tempcons.patch,${domain.tempcons.phase1.patch}}
phase2:
  lr: 1.0e-3
  epochs: 1
  schedule: cosine
  warm_up: 0.05
  # The domain's rate holds at an lr of 1.0e-3, and follows any other in proportion.
  kernel_lr: ${in_proportion:${domain.tempcons.phase2.kernel_lr},${.lr},1.0e-3}
  steps: ${domain.tempcons.phase2.steps}
  detail_factor: ${oc.select:budget.detail_factor,1.0}
  growth: ${budget.growth}
  divide_steps: ${oc.select:budget.divide_steps,true}
  patch: ${oc.select:family.recipes.tempcons.patch,${domain.tempcons.phase2.patch}}
