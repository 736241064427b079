# @package _global_
# The paper's Table 1 (out-of-domain edits). It compares our recipe, the paper's, Deep Video Prior and the controls.
#   python train.py -m experiment=table1
#   tempcons sweep paper outputs/sweeps/table1 --table 1
# Add seed=0,1,2 to average over seeds. To use the paper's clips and networks:
#   python train.py -m 'experiment=[table1,ravdess]'
defaults:
  - override /inversion: paper
  - override /compare: paper
  - override /baselines: [dvp]
phase: both
family:
  second_flow: {_target_: tempcons.networks.flow.FarnebackFlow}
metrics:
  controls: true
sweep:
  name: table1
hydra:
  sweeper:
    params:
      edit: nada_sketch,nada_pixar,nada_disney_princess,nada_elf,nada_zombie
