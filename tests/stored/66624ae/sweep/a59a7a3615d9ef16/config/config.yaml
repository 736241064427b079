phase: latent
seed: 0
codes: null
every_frame: false
excerpt_frames: 10
draft: false
residual_motion: true
anchor: null
anchor_window: 200
losses: {}
callbacks: {}
logger:
  wandb: disabled
  csv:
    _target_: pytorch_lightning.loggers.CSVLogger
    save_dir: null
    name: csv
    version: ''
edit:
  strength: 1.0
  from: null
  to: null
  fade: 0.5s
  name: smile
  description: a smile
  layer: surface
  surface:
    keep_tone: true
  mobile:
    _target_: tempcons.editing.editors.Direction
    weights: smile
    strength: 1.0
  ffhq:
    _target_: tempcons.editing.editors.Direction
    weights: interfacegan-smile
    strength: 3.0
align:
  turn: auto
  on_missing: error
  smoothing_s: 0.067
  steady_s: 1.0
  lookahead: 48
  scene_cuts: true
  landmarks_path: null
  face: auto
  face_box: null
people: null
render:
  label: false
  lossless: false
  crf: 16
  layer: false
  keep_depth: true
  keep_location: false
metrics:
  every_epochs: 0
  controls: false
  slice_row: 0.68
  identity: false
  gradients: false
output:
  root: outputs
  cache: .cache/tempcons
dry_run: false
sweep:
  name: study
  objectives: null
clip:
  path: clips/a.mp4
  start: 0
  end: null
  num_frames: null
  stride: 1
  reader: auto
  fps: null
stitch:
  detail: true
  recolour: true
  mode: feather
  region: face
  feather: 0.1
  tuning: null
recipe: tempcons
alpha: 0.01
lambda_photo: ${domain.tempcons.lambda_photo}
lambda_eps: 1.0
lambda_rf: 0.1
lambda_r: 20.0
r_factor: 0.1
weight_decay: 0.00012
max_r_weight: 20.0
lambda_m: 0.0
lambda_l1: 1.0
lambda_target: 200.0
lambda_sharp: 16.0
min_sharpness: 0.9
target_solver: ${oc.select:family.recipes.tempcons.target_solver,registered_mean}
target_anchor: ${oc.select:edit.recipes.tempcons.target_anchor,${domain.tempcons.target_anchor}}
target_data: ${oc.select:family.recipes.tempcons.target_data,${domain.tempcons.target_data}}
target_pixels: 0.0
pairs: both
fixed_anchor: false
typical_anchor: true
rare_frames: true
pairs_per_step: 1
regularise_every: 4
first_layer: ${oc.select:family.recipes.tempcons.first_layer,5}
last_layer: null
frozen_share: 0.0
visibility: 10.0
outside_power: 1.0
mask_eps: true
mask_parts: true
detach_masks: true
mapper: motion
mapper_init: ${domain.tempcons.mapper_init}
calm_lr_factor: 0.1
thumbnails: ${budget.thumbnails}
device_lr_power: 0.5
phase1:
  lr: ${oc.select:edit.recipes.tempcons.phase1_lr,6.0}
  epochs: 2
  schedule: cosine
  warm_up: 0.05
  kernel_lr: null
  steps: 3
  growth: ${budget.growth}
  divide_steps: ${oc.select:budget.divide_steps,true}
  patch: ${oc.select:family.recipes.tempcons.patch,${domain.tempcons.phase1.patch}}
phase2:
  lr: 0.001
  epochs: 1
  schedule: cosine
  warm_up: 0.05
  kernel_lr: ${in_proportion:${domain.tempcons.phase2.kernel_lr},${.lr},1.0e-3}
  noise_lr: ${in_proportion:${domain.tempcons.phase2.noise_lr},${.lr},1.0e-3}
  steps: ${domain.tempcons.phase2.steps}
  growth: ${budget.growth}
  divide_steps: ${oc.select:budget.divide_steps,true}
  patch: ${oc.select:family.recipes.tempcons.patch,${domain.tempcons.phase2.patch}}
inversion:
  _target_: tempcons.editing.inversion.methods.Encoder
budget:
  name: auto
  inversion:
    codes_steps: 26
    noise_steps: 48
    rough_ratio: 3.5
    mobile_pivotal_steps: 320
  thumbnails: true
  growth: 0.4
  divide_steps: true
  in:
    phase1:
      steps: 36
      patch: 1.0
    phase2:
      steps: 24
      patch: 1.0
  out:
    phase1:
      steps: 6
      patch: 0.5
    phase2:
      steps: 80
      patch: 0.5
  mesh:
    phase1:
      steps: 12
    phase2:
      steps: 14
      patch: 0.625
domain:
  name: auto
  paper:
    lambda_m: ${oc.select:family.calibration.lambda_m,7.5}
    frozen_share: 0.0
    phase1:
      lr: 0.05
      epochs: 10
    phase2:
      lr: ${oc.select:family.calibration.phase2_lr,1.0e-4}
      epochs: 5
  paper_literal:
    lambda_m: 7.5
    phase2:
      lr: 0.0001
  released_code:
    lambda_m: 7.5
    lambda_r: 100.0
    phase1:
      lr: 0.001
      epochs: 10
    phase2:
      lr: 0.0001
      epochs: 3
  tempcons:
    target_anchor: 2.5
    target_data: 0.1
    mapper_init: calm
    lambda_photo: 40.0
    phase1:
      steps: ${budget.in.phase1.steps}
      patch: ${budget.in.phase1.patch}
    phase2:
      steps: ${budget.in.phase2.steps}
      patch: ${budget.in.phase2.patch}
      kernel_lr: 0.02
      noise_lr: null
  mesh:
    tempcons:
      mapper_init: zero
      phase1:
        steps: ${budget.mesh.phase1.steps}
      phase2:
        steps: ${budget.mesh.phase2.steps}
        patch: ${budget.mesh.phase2.patch}
family:
  name: mobile
  generator: mobilestylegan-ffhq
  size: null
  flow:
    _target_: tempcons.networks.weights.flow.pretrained_raft
    weights: flow
    size: null
    updates: 2
  measuring_flow:
    _target_: tempcons.networks.flow.DISFlow
  second_flow: null
  calibration:
    lambda_photo: 10.0
    lambda_eps: 1.0
    lambda_m: 0.5
    last_layer: 6
    phase2_lr: 0.001
    phase2_schedule: cosine
  inversion:
    encoder: encoder
    pivotal_steps: ${oc.select:budget.inversion.mobile_pivotal_steps,320}
    pivotal_lr: 0.002
trainer:
  name: default
  accelerator: auto
  devices: 1
  precision: auto
  num_threads: 1
  checkpointing: false
  workers: 0
  restore_best: false
