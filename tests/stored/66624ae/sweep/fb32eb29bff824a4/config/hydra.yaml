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
    - clip.path=clips/a.mp4
    - alpha=0.12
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
    override_dirname: alpha=0.12,clip.path=clips/a.mp4,edit=smile,inversion=encoder,logger=csv,metrics.every_epochs=0,phase1.steps=3,phase=latent,sweep.name=study,trainer.num_threads=1
    id: '1'
    num: 1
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
    output_dir: /home/user/study/outputs/sweeps/study/fb32eb29bff824a4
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
