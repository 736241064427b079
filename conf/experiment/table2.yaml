# @package _global_
# The paper's Table 2 (in-domain edits). It compares our recipe, the paper's, Deep Video Prior and the controls.
#   python train.py -m experiment=table2
#   tempcons sweep paper outputs/sweeps/table2 --table 2
# Add seed=0,1,2 to average over seeds. To use the paper's clips and networks, which adds the Latent Transformer:
#   python train.py -m 'experiment=[table2,ravdess]'
defaults:
  - override /inversion: paper
  - override /compare: paper
  - override /baselines: [dvp, latent_transformer]
phase: both
family:
  second_flow: {_target_: tempcons.networks.flow.FarnebackFlow}
metrics:
  controls: true
sweep:
  name: table2
hydra:
  sweeper:
    params:
      edit: angry,beard,depp,eyeglasses,surprised
