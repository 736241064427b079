hydra:
  run:
    dir: ${output.root}/${now:%Y-%m-%d}/${now:%H-%M-%S}_${run_label:${codes},${hydra:runtime.choices.edit}}_${run_id:}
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
    header: 'tempcons: edit a face in a video so that the edit does not flicker.


      ${program:} clip.path=talk.mp4 edit=beard     edit a video or photo; the result
      is in outputs/latest


      == other commands, each with its own --help ==

      ${program:} train edit=beard                  run an edit; the word train is
      optional

      ${program:} repeat outputs/latest seed=1      repeat a run or a sweep from its
      folder, with changes

      ${program:} apply beard talk.mp4              apply a ready-made or saved filter
      to videos and photos

      ${program:} frame talk.mp4                    write a frame to paint on

      ${program:} paint talk.mp4 painted.png        apply a painted frame to the whole
      video

      ${program:} steady original.mp4 edited.mp4    remove the flicker from another
      tool''s edit

      ${program:} compare source.mp4 a.mp4 b.mp4    score several edits of one video,
      measured on the face

      ${program:} metrics result.mp4                measure E_warp, LPIPS and sharpness
      of any video

      ${program:} app                               edit in your browser

      ${program:} sweep table FOLDER                show a sweep''s status, tables
      or report

      ${program:} weights list                      list, download or verify the networks

      ${program:} cache                             show the size of the cache, or
      remove old stages

      ${program:} doctor                            test each stage on this machine,
      for a bug report

      '
    footer: 'Override any setting: ${program:} edit=surprised alpha=0.08 phase2.epochs=3

      Run a sweep: ${program:} -m lambda_r=50,200 alpha=0.04,0.12

      On a folder of clips: ${program:} -m clip.path=clips lambda_r=50,200

      Print all settings with their values: ${program:} --cfg job

      docs/reference.md explains each of them.

      '
    template: '${hydra.help.header}

      == phases (phase=...) ==

      direct     only the frame-by-frame edit

      latent     phase 1: an MLP refines the W+ codes

      generator  phase 2 alone: the generator is tuned

      both       phase 1, then phase 2

      full       both phases, then the edit is composited into the source video (default)


      == edits (edit=...) ==

      ${edits:}


      == groups and their options (group=option) ==

      $APP_CONFIG_GROUPS


      ${hydra.help.footer}'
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
        class: tempcons.base.runtime.stage_log.TerminalHandler
        formatter: null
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
      _target_: tempcons.run.sweep.callback.SweepCallback
  output_subdir: config
  overrides:
    hydra:
    - hydra.mode=MULTIRUN
    task:
    - clip.path=clips/a.mp4,clips/b.mp4
    - alpha=0.01,0.12
    - edit=smile
    - phase=latent
    - inversion=encoder
    - phase1.steps=3
    - metrics.every_epochs=0
    - logger=csv
    - trainer.num_threads=1
    - sweep.name=study
  job:
    name: train
    chdir: false
    override_dirname: alpha=0.01,0.12,clip.path='clips',edit=smile,inversion=encoder,logger=csv,metrics.every_epochs=0,phase1.steps=3,phase=latent,sweep.name=study,trainer.num_threads=1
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
      debug: null
      ablation: null
      experiment: null
      logger: csv
      trainer: default
      callbacks: null
      losses: null
      metrics: null
      flow: null
      family: mobile
      edit: smile
      domain: auto
      compare: null
      budget: auto
      inversion: encoder
      recipe: tempcons
      stitch: detail
      clip: demo
      hydra/env: default
      hydra/callbacks: null
      hydra/job_logging: tempcons
      hydra/hydra_logging: default
      hydra/hydra_help: default
      hydra/help: tempcons
      hydra/sweeper: basic
      hydra/launcher: basic
      hydra/output: default
  verbose: false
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
  path: clips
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
alpha: ${oc.select:edit.recipes.tempcons.alpha,0.12}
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
