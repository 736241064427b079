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
    - lambda_r=200
    - alpha=0.12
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
    override_dirname: align.landmarks_path=points.npy,alpha=0.12,clip.path=clips/a.mp4,edit=smile,inversion=encoder,lambda_r=200,logger.wandb=disabled,output.cache=cache_old,phase1.epochs=1,phase2.epochs=1,phase=both,sweep.name=oldest
    id: '3'
    num: 3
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
    output_dir: /home/user/study/outputs/sweeps/oldest/b238b23a8e3e5d3f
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
