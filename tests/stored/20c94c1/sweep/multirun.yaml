hydra:
  run:
    dir: ${output.root}/${now:%Y-%m-%d}/${now:%H-%M-%S}_${hydra:runtime.choices.edit}_${run_id:}
  sweep:
    dir: ${sweep_folder:${output.root},${sweep.name},${oc.select:hydra.sweeper.params},${hydra.overrides.task}}
    subdir: ${job_key:}
  launcher:
    _target_: hydra._internal.core_plugins.basic_launcher.BasicLauncher
  sweeper:
    _target_: hydra._internal.core_plugins.basic_sweeper.BasicSweeper
    max_batch_size: null
    params: null
  help:
    app_name: tempcons
    header: 'tempcons: edit a video of a face so that the edit does not flicker.

      '
    footer: 'Any setting can be overridden: python train.py edit=surprised alpha=0.08
      phase2.epochs=3

      Sweeps: python train.py -m lambda_r=50,200 alpha=0.04,0.12

      All settings with their values: python train.py --cfg job

      '
    template: '${hydra.help.header}

      == phases (phase=...) ==

      direct     the edit frame by frame, nothing more

      latent     phase 1: an MLP refines the W+ codes

      generator  phase 2 alone: the generator is tuned

      both       phase 1, then phase 2

      full       both, then the face pasted back into the full frames, with the source''s
      sound


      == choices (group=option): edits, families, clips, recipes, ... ==

      $APP_CONFIG_GROUPS


      ${hydra.help.footer}

      '
  hydra_help:
    template: 'Hydra (${hydra.runtime.version})

      See https://hydra.cc for more info.


      == Flags ==

      $FLAGS_HELP


      == Configuration groups ==

      Compose your configuration from those groups (For example, append hydra/job_logging=disabled
      to command line)


      $HYDRA_CONFIG_GROUPS


      Use ''--cfg hydra'' to Show the Hydra config.

      '
    hydra_help: ???
  hydra_logging:
    version: 1
    formatters:
      simple:
        format: '[%(asctime)s][HYDRA] %(message)s'
    handlers:
      console:
        class: logging.StreamHandler
        formatter: simple
        stream: ext://sys.stdout
    root:
      level: INFO
      handlers:
      - console
    loggers:
      logging_example:
        level: DEBUG
    disable_existing_loggers: false
  job_logging:
    version: 1
    formatters:
      simple:
        format: '[%(asctime)s][%(name)s][%(levelname)s] - %(message)s'
    handlers:
      console:
        class: logging.StreamHandler
        formatter: simple
        stream: ext://sys.stdout
      file:
        class: logging.FileHandler
        formatter: simple
        filename: ${hydra.runtime.output_dir}/${hydra.job.name}.log
    root:
      level: INFO
      handlers:
      - console
      - file
    disable_existing_loggers: false
  env: {}
  mode: MULTIRUN
  searchpath: []
  callbacks:
    sweep:
      _target_: tempcons.sweep.callback.SweepCallback
  output_subdir: config
  overrides:
    hydra:
    - hydra.mode=MULTIRUN
    task:
    - clip.path=clips/a.mp4
    - align.landmarks_path=points.npy
    - lambda_r=50,200
    - alpha=0.04,0.12
    - edit=smile
    - phase=both
    - inversion=encoder
    - phase1.epochs=1
    - phase2.epochs=1
    - logger.wandb=disabled
    - output.cache=cache_old
    - sweep.name=oldest
  job:
    name: train
    chdir: false
    override_dirname: align.landmarks_path=points.npy,alpha=0.04,0.12,clip.path=clips/a.mp4,edit=smile,inversion=encoder,lambda_r=50,200,logger.wandb=disabled,output.cache=cache_old,phase1.epochs=1,phase2.epochs=1,phase=both,sweep.name=oldest
    id: ???
    num: ???
    config_name: config
    env_set: {}
    env_copy: []
    config:
      override_dirname:
        kv_sep: '='
        item_sep: ','
        exclude_keys: []
  runtime:
    version: 1.3.8
    version_base: '1.3'
    cwd: /home/user/study
    config_sources:
    - path: hydra.conf
      schema: pkg
      provider: hydra
    - path: /home/user/tempcons/conf
      schema: file
      provider: main
    - path: ''
      schema: structured
      provider: schema
    output_dir: ???
    choices:
      local: default
      experiment: null
      compare: null
      logger: wandb
      trainer: default
      stitch: detail
      family: embedded
      edit: smile
      inversion: encoder
      recipe: tempcons
      clip: demo
      hydra/env: default
      hydra/callbacks: null
      hydra/job_logging: default
      hydra/hydra_logging: default
      hydra/hydra_help: default
      hydra/help: tempcons
      hydra/sweeper: basic
      hydra/launcher: basic
      hydra/output: default
  verbose: false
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
alpha:
  in: 0.04
  out: 0.04
  eyeglasses: 0.12
lambda_photo: 40.0
lambda_eps: 10.0
lambda_rf: 0.1
lambda_r: 50.0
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
