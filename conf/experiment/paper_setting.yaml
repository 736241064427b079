# @package _global_
# Both recipes on a direct edit like the paper's, where each frame is inverted separately.
#   python train.py -m experiment=paper_setting
#   tempcons sweep table outputs/sweeps/paper_setting
defaults:
  - override /inversion: encoder
  - override /edit: nada_sketch
phase: both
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
