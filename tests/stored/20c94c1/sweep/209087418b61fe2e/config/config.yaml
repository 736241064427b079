phase: both
seed: 0
anchor: null
anchor_window: null
edit:
  strength: 1.0
  name: smile
  description: a smile
  embedded:
    kind: direction
    weights: smile
    strength: 1.2
    teach: 60
    draws: move
  ffhq:
    kind: direction
    weights: interfacegan-smile
    strength: 3.0
align:
  detector: mtcnn
  on_missing: error
  smoothing_s: 0.067
  scene_cuts: true
  min_face_px: 64
  landmarks_path: points.npy
  face: auto
  face_box: null
render:
  label: false
  lossless: false
  crf: 16
metrics:
  every_epochs: 1
  controls: false
  slice_row: 0.68
output:
  root: outputs
  cache: cache_old
dry_run: false
sweep:
  name: oldest
  objectives:
  - e_warp
clip:
  path: clips/a.mp4
  start: 0
  num_frames: null
  stride: 1
  reader: auto
  fps: null
recipe: tempcons
alpha: 0.04
lambda_photo: 40.0
lambda_eps: 10.0
lambda_rf: 0.1
lambda_r: 200
lambda_m: 0.0
lambda_target: 200.0
lambda_sharp: 12.0
target_anchor: 2.5
target_data:
  in: 0.4
  out: 0.7
pairs: both
pairs_per_step: 2
regularise_every: 4
first_layer: 3
frozen_share: 0.0
visibility: 10.0
outside_power: 1.0
detach_masks: true
mapper_init: zero
phase1:
  lr: 1.0
  epochs: 1
  schedule: cosine
  kernel_lr: null
phase2:
  lr: 0.0015
  epochs: 1
  schedule: cosine
  kernel_lr: 0.015
inversion:
  name: encoder
family:
  name: embedded
  crop_scale: 0.65
  crop_centre: 0.4
  crop_fade: false
  generator: generator
  encoders:
    encoder: encoder
  size: null
  alpha_interp: null
  truncation: 1.0
  flow:
    kind: dis
    weights: null
    size: null
    updates: 12
    preset: medium
    upscale: 2
  second_flow: null
stitch:
  detail: true
  recolour: true
  mode: feather
  region: face
  feather: 0.1
  tuning: null
trainer:
  name: default
  accelerator: auto
  devices: 1
  precision: 32-true
  num_threads: null
  checkpointing: false
  compile: false
  workers: 0
logger:
  wandb: disabled
  project: tempcons
  group: null
  tags: []
