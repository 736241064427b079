# @package _global_
# The paper's objective, with what improves it: neighbour pairs, a target solved along the flow, a term for detail, an
# MLP that reads motion, and Muon for the generator's kernels. conf/domain has the values that differ by domain.
# ${oc.select:NAME,VALUE} is VALUE unless the edit's or the family's file has its own.
recipe: tempcons
alpha: ${oc.select:edit.recipes.tempcons.alpha,0.04}
lambda_photo: ${domain.tempcons.lambda_photo}
lambda_eps: 1.0  # the paper's 10 also stills the head
lambda_rf: 0.1
lambda_r: 20.0
# Times lambda_r, towards the original weights. Muon's steps are equally long whatever the loss, so a larger L_r alone
# would give more drift, not less.
weight_decay: 1.2e-4
lambda_m: 0.0
lambda_target: 200.0
lambda_sharp: 16.0  # a pattern that repeats doesn't count as detail, or the generator would hatch the skin
min_sharpness: 0.9  # of the direct edit's; a phase that would end below it goes back towards its start
target_solver: ${oc.select:family.recipes.tempcons.target_solver,least_squares}  # or steady
target_anchor: ${oc.select:edit.recipes.tempcons.target_anchor,${domain.tempcons.target_anchor}}
target_data: ${oc.select:family.recipes.tempcons.target_data,${domain.tempcons.target_data}}
pairs: both  # a third are neighbours
fixed_anchor: false
typical_anchor: true  # a still frame with open eyes and a typical pose, not the middle one
rare_frames: true  # in every third step; a blink may be two frames in a hundred
pairs_per_step: 1
regularise_every: 4  # on patches that cover the crop in turn
first_layer: ${oc.select:family.recipes.tempcons.first_layer,5}
last_layer: null
frozen_share: 0.0
visibility: 10.0
outside_power: 1.0
detach_masks: true
# Reads how a frame's code differs from the other frames'; the paper's (levels) reads the code itself. It is trained by
# preconditioned gradient descent, not Adam, so phase1.lr has another scale, and a step moves equally far for any alpha.
mapper: motion
# solved: by ridge regression towards the target, with a ridge that grows with lambda_rf / alpha (solved_residuals.py).
mapper_init: ${domain.tempcons.mapper_init}
thumbnails: ${budget.thumbnails}  # in-domain, phase 1 trains on the generator's low-resolution proxy
refit_motion: true  # a style's residual motion, after phase 2
# A patch is one square of both frames: the four corners in turn, and in every third step the eyes and mouth.
phase1:
  lr: ${oc.select:edit.recipes.tempcons.phase1_lr,6.0}
  epochs: 2
  schedule: cosine
  kernel_lr: null
  steps: ${domain.tempcons.phase1.steps}
  growth: ${budget.growth}
  patch: ${oc.select:family.recipes.tempcons.patch,${domain.tempcons.phase1.patch}}
phase2:
  lr: 1.0e-3
  epochs: 1
  schedule: cosine
  kernel_lr: ${domain.tempcons.phase2.kernel_lr}
  noise_lr: ${domain.tempcons.phase2.noise_lr}
  steps: ${domain.tempcons.phase2.steps}
  growth: ${budget.growth}
  patch: ${oc.select:family.recipes.tempcons.patch,${domain.tempcons.phase2.patch}}
