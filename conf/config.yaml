# python train.py edit=beard                              in-domain: edits the latent codes
# python train.py edit=nada_sketch phase=both             out-of-domain: a fine-tuned generator applies the style
# python train.py clip.path=talk.mp4 edit=beard           your own clip
# python train.py -m lambda_r=50,100,200 alpha=0.04,0.12  a sweep
defaults:
  - _self_
  - clip: demo
  - recipe: tempcons
  - inversion: joint
  - budget: auto
  - compare: null
  # Before edit, which may select it.
  - domain: auto
  # Before edit, because the edit selects the weights of the Latent Transformer baseline.
  - baselines: []
  - edit: eyeglasses
  # After the groups that a family may override.
  - family: mobile
  - flow: null
  - metrics: null
  - stitch: detail
  - losses: null
  - callbacks: null
  - trainer: default
  - logger: wandb
  - experiment: null
  - ablation: null
  - debug: null
  - optional local: default
  - override hydra/job_logging: tempcons
  - override hydra/help: tempcons

# direct: the edit frame by frame; latent: phase 1; generator: phase 2 alone; both; full: both, then compositing into the source video
phase: full
seed: 0
# a file with your own codes (T, ...): the run then has only the phases, and clip.path is an optional source
codes: null
# render the edit on every frame; false: on reference frames only (docs/layers.md). A recipe may set it.
every_frame: false
# layers on the mesh are fitted on reference frames alone, at most this many for each scene (2 to 10); null: invert all frames
excerpt_frames: 10
# a quick preview of the whole video without the phases; a full run reuses its codes
draft: false
# flow fields that warp the generator's frames by the motion that its codes miss, if every frame is rendered; 0: none
residual_motion: 192
# frame id of the anchor; null: a typical frame of each scene, or for recipe=paper the middle one
anchor: null
# number of rendered frames that share an anchor; null: one anchor per scene, as in the paper
anchor_window: 200

# further loss terms and Lightning callbacks by name: +losses.NAME._target_=MODULE.CLASS (docs/develop.md)
losses: {}
callbacks: {}

logger:
  wandb: disabled  # unless logger=wandb is chosen, as it is by default

edit:
  strength: 1.0  # multiplier of the edit's default strength
  from: null  # time at which the edit starts, such as 2s or 1:05; null: the start of the clip
  to: null  # time at which it ends; null: the end of the clip
  fade: 0.5s  # duration of the fade-in and the fade-out

align:
  turn: auto  # rotation in degrees that makes a sideways picture upright: auto | 0 | 90 | 180 | 270
  on_missing: error  # frames without a face: error | interpolate | keep_original
  smoothing_s: 0.067
  steady_s: 1.0  # the crop follows the head's tracked motion, and returns to the landmarks over this time; 0: landmarks only
  lookahead: 48  # later frames that each mesh is smoothed with; filters and the page use 10
  scene_cuts: true
  landmarks_path: null  # .npy with (T, 68, 2) or (T, 5, 2) points instead of a detector
  face: auto  # auto | largest | 0, 1, ... in order of appearance, then of size | all: edit everybody
  face_box: null  # [left, top, right, bottom] where the face is first seen

# an edit for each person, as align.face numbers them: [smile,older]; [smile@320x180,older@500x170] for the faces at these pixels
people: null

render:
  label: false  # a visible label in the lower left corner
  lossless: false
  crf: 16  # quality, 0 (best) to 51
  layer: false  # also write only the change, as a transparent ProRes 4444 or PNG to overlay on the source in Resolve, After Effects, Blender
  keep_depth: true  # a source with more than 8 bits gives a 10-bit video or a 16-bit photo; false: 8 bits, which play everywhere
  keep_location: false  # copy the source's GPS position

metrics:
  every_epochs: 1  # epochs between estimates of E_warp and LPIPS; a phase has five or more, or none with 0
  controls: false  # also measure trivial ways to lower E_warp (smoothed codes, a mean along the flow), the recipe's target and the source
  slice_row: 0.68  # row of the x-t slices, as a fraction of the height
  identity: false  # TL-ID and TG-ID: whether the face stays the same person; fetches a network of 110 MB
  gradients: false  # print and log each loss term's part of the gradient; one more backward pass per term

output:
  root: outputs
  # finished stages, shared by all runs and jobs
  cache: .cache/tempcons

# python train.py --dry-run lists the cached stages, up to the first one that is missing
dry_run: false

sweep:
  name: null  # folder under output.root/sweeps; null: derived from the command, so that repeating it resumes the sweep
  objectives: [e_warp]  # metrics that an optimising sweeper (hydra/sweeper=pareto) minimises

hydra:
  callbacks:
    sweep:
      _target_: tempcons.run.sweep.callback.SweepCallback
  run:
    dir: ${output.root}/${now:%Y-%m-%d}/${now:%H-%M-%S}_${run_label:${codes},${hydra:runtime.choices.edit}}_${run_id:}
  sweep:
    dir: ${sweep_folder:${output.root},${sweep.name},${oc.select:hydra.sweeper.params},${hydra.overrides.task}}
    subdir: ${job_key:}
  output_subdir: config
  job:
    name: train
    chdir: false
