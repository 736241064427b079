# python train.py edit=beard                              in-domain: the latent codes move
# python train.py edit=nada_sketch phase=both             out-of-domain: the generator carries the look
# python train.py clip.path=talk.mp4 edit=beard           your own clip
# python train.py -m lambda_r=50,100,200 alpha=0.04,0.12  a sweep
defaults:
  - _self_
  - clip: demo
  - recipe: tempcons
  - inversion: joint
  - compare: null
  # Before the edit, by which the Latent Transformer's is chosen.
  - baselines: []
  - edit: eyeglasses
  # After what a family may choose.
  - family: mobile
  - flow: null
  - metrics: null
  - stitch: detail
  - trainer: default
  - logger: wandb
  - experiment: null
  - ablation: null
  - optional local: default
  - override hydra/help: tempcons

# direct: the edit frame by frame; latent: phase 1; generator: phase 2 alone; both; full: both, and full frames with sound
phase: full
seed: 0
# render the edit on every frame; else on keyframes alone (docs/layers.md). A recipe may set it.
every_frame: false
# a clip of more than twice as many frames has its edit made on so many, and applied to all as a filter; null: made on all
excerpt_frames: 72
# the whole video before the phases; the full run continues from its codes
draft: false
# frame id of the anchor; null: the middle frame of each scene
anchor: null
# drawn frames that share an anchor, in scenes with more of them; null: all of a scene, as in the paper
anchor_window: 200

edit:
  strength: 1.0  # factor of the edit's usual strength
  from: null  # when the change begins to show, such as 2s or 1:05; null: with the clip
  to: null
  fade: 0.5s  # how long it takes to come and to go at these times

align:
  turn: auto  # degrees that set a picture upright which lies on its side: auto | 0 | 90 | 180 | 270
  on_missing: error  # frames without a face: error | interpolate | keep_original
  smoothing_s: 0.067
  steady_s: 1.0  # the crop follows the head's own motion, and its landmarks after so long; 0: the landmarks alone
  scene_cuts: true
  landmarks_path: null  # .npy with (T, 68, 2) or (T, 5, 2) points instead of a detector
  face: auto  # auto | largest | 0, 1, ... by prominence | all: the edit for everybody
  face_box: null  # [left, top, right, bottom] where the face is first seen

# an edit for each person, the most prominent first: [smile,older]; [smile@320x180,older@500x170] for the faces at these px
people: null

render:
  label: false  # a visible label in the lower left corner
  lossless: false
  crf: 16  # quality, 0 (best) to 51
  layer: false  # also the change alone, as a transparent ProRes 4444 or PNG to lay over the source in Resolve, After Effects, Blender
  keep_depth: true  # a source with more than 8 bits gives a 10-bit video or a 16-bit photo; false: 8 bits, which play everywhere
  keep_location: false  # copy the source's GPS position

metrics:
  every_epochs: 1  # epochs between two measurements while training; 0 for none
  controls: false  # measure trivial ways to win E_warp too: smoothed codes, and a mean along the flow
  slice_row: 0.68  # row of the x-t slices, as a share of the height
  identity: false  # TL-ID and TG-ID: whether the face stays the same person; fetches a network of 110 MB

output:
  root: outputs
  # finished steps, shared by all runs and jobs
  cache: .cache/tempcons

# python train.py --dry-run lists the steps and which of them are in the cache
dry_run: false

sweep:
  name: null  # folder under output.root/sweeps; null: one that the same command gives again
  objectives: [e_warp]  # metrics that a searching sweeper (hydra/sweeper=pareto) minimises

hydra:
  callbacks:
    sweep:
      _target_: tempcons.sweep.callback.SweepCallback
  run:
    dir: ${output.root}/${now:%Y-%m-%d}/${now:%H-%M-%S}_${hydra:runtime.choices.edit}_${run_id:}
  sweep:
    dir: ${sweep_folder:${output.root},${sweep.name},${oc.select:hydra.sweeper.params},${hydra.overrides.task}}
    subdir: ${job_key:}
  output_subdir: config
  job:
    name: train
    chdir: false
