# python train.py edit=beard                              in-domain: edits the latent codes
# python train.py edit=nada_sketch phase=both             out-of-domain: a fine-tuned generator applies the style
# python train.py clip.path=talk.mp4 edit=beard           your own clip
# python train.py -m lambda_r=50,200,800 alpha=0.01,0.12  a sweep
defaults:
  - _self_
  # This comes before recipe, because a recipe may select it.
  - stitch: detail
  - recipe: tempcons
  - inversion: joint
  - budget: auto
  - compare: null
  # This comes before edit, because an edit may select the domain.
  - domain: auto
  # This comes before edit, because the edit selects the weights of the Latent Transformer baseline.
  - baselines: []
  - edit: eyeglasses
  # This comes after edit, because the clip of a study may select its edit.
  - clip: demo
  # This comes after the groups that a family may override.
  - family: mobile
  - flow: null
  - metrics: null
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

# How far the run goes:
#   direct     only the frame-by-frame edit
#   latent     phase 1
#   generator  phase 2 alone
#   both       phase 1, then phase 2
#   full       both phases, then the edit is composited into the source video
phase: full
seed: 0
# A file with your own codes (T, ...). The run then has only the phases, and clip.path is an optional source.
codes: null
# Render the edit on every frame, not only on reference frames (docs/layers.md). A recipe may set this.
every_frame: false
# The most reference frames of a scene, from 2 to 10. Layers on the mesh invert only these; null inverts all frames.
excerpt_frames: 10
# Write a quick preview of the whole video, without the phases. A later full run reuses its codes.
draft: false
# The motion step: after the phases, one warp gives the frames the motion of the source. A recipe may set this.
# With null, a style skips it if its frames have their own detail, as after inversion=joint.
residual_motion: null
# The frame id of the anchor. With null, it is a typical frame of each scene, or for recipe=paper the middle frame.
anchor: null
# The most rendered frames that share an anchor. With null, each scene has one anchor, as in the paper.
anchor_window: 200

# Your own loss terms and Lightning callbacks, by name: +losses.NAME._target_=MODULE.CLASS (docs/develop.md)
losses: {}
callbacks: {}

logger:
  wandb: disabled  # the default option logger=wandb replaces this value

edit:
  strength: 1.0  # multiplier of the edit's default strength
  force: false  # apply glasses_off and beard_off even if the person seems to have nothing to take off
  from: null  # time at which the edit starts, such as 2s or 1:05; null: the start of the clip
  to: null  # time at which it ends; null: the end of the clip
  fade: 0.5s  # duration of the fade-in and the fade-out

align:
  turn: auto  # rotation in degrees that makes a sideways picture upright: auto | 0 | 90 | 180 | 270
  on_missing: error  # frames without a face: error | interpolate | keep_original
  smoothing_s: 0.067  # standard deviation of the landmarks' smoothing, in seconds
  # The crop follows the tracked head, and returns to the landmarks over this many seconds. With 0 it follows only them.
  steady_s: 1.0
  lookahead: 48  # later frames that each mesh is smoothed with; filters and the page use 10
  scene_cuts: true
  landmarks_path: null  # a .npy file of (T, 68, 2) or (T, 5, 2) landmarks that replaces the detector
  face: auto  # whom to edit: auto | largest | all | 0, 1, ... (people are numbered as they appear, then by size)
  face_box: null  # [left, top, right, bottom] where the face is first seen

# One edit for each person, in the order of align.face: [smile,older]
# To choose the faces by a pixel on each: [smile@320x180,older@500x170]
people: null

render:
  label: false  # a visible label in the lower left corner
  lossless: false
  crf: 16  # quality, 0 (best) to 51
  layer: false  # also write the change alone, as a transparent ProRes 4444 or PNG for a video editor
  keep_depth: true  # keep the source's bit depth, HDR and gamut; false writes 8 bits in SDR, which play everywhere
  keep_location: false  # copy the source's GPS position

metrics:
  every_epochs: 1  # epochs between validations; a phase of one epoch gets three, and 0 turns them off
  controls: false  # also measure four trivial ways to lower E_warp, and the recipe's solved target if it has one
  same_motion_step: false  # the baselines and the compared recipe get the motion step exactly if the result has it
  slice_row: 0.68  # row of the x-t slices, as a fraction of the height
  identity: false  # measure whether the face stays the same person (TL-ID, TG-ID); downloads a network of 110 MB
  gradients: false  # print and log each loss term's part of the gradient, at one more backward pass per term

output:
  root: outputs
  # All runs and jobs share the finished stages in this folder.
  cache: .cache/tempcons

# python train.py --dry-run lists the cached stages, up to the first one that is missing
dry_run: false

sweep:
  # The folder in output.root/sweeps. With null, the name comes from the command, so repeating it resumes the sweep.
  name: null
  # What a search optimises: any numbers that a run logs. null is [e_warp], and for hydra/sweeper=pareto [e_warp,lpips].
  objectives: null

hydra:
  callbacks:
    sweep:
      _target_: tempcons.run.sweep.callback.SweepCallback
  run:
    dir: ${output.root}/${now:%Y-%m-%d}/${now:%H-%M-%S}_${run_label:${codes},${hydra:runtime.choices.edit}}_${run_id:}
  sweep:
    dir: ${sweep_folder:${output.root},${sweep.name},${oc.select:hydra.sweeper.params},${hydra.overrides.task}}
    subdir: ${job_key:}
  # Hydra itself would overwrite what is in a run's folder. So the run saves config/, and has a say in where the log goes.
  output_subdir: null
  job_logging:
    handlers:
      file:
        class: logging.FileHandler
        filename: ${hydra.runtime.output_dir}/train.log
        delay: true
  job:
    name: train
    chdir: false
