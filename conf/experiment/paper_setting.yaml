# @package _global_
# Both recipes on a direct edit like the paper's: each frame is inverted separately, and gets no residual motion.
#   python train.py -m experiment=paper_setting
#   tempcons sweep table outputs/sweeps/paper_setting
defaults:
  - override /inversion: encoder
  - override /edit: nada_sketch
phase: both
residual_motion: 0
family:
  second_flow: {_target_: tempcons.networks.flow.FarnebackFlow}
metrics:
  controls: true
sweep:
  name: paper_setting
hydra:
  sweeper:
    params:
      recipe: tempcons,paper
      seed: 0,1,2
