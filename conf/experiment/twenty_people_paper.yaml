# @package _global_
# The paper's whole pipeline on the clips of twenty_people.yaml: it inverts each frame by itself, and has no motion step.
#   python train.py -m experiment=twenty_people_paper hydra/launcher=joblib
# Its jobs go into that study's folder, so both are measured on the same pairs of the same crops.
defaults:
  - twenty_people
  - override /inversion: paper
  - override /recipe: paper
  - override /compare: null
  - override /baselines: []
compare: null
typical_anchor: true  # the anchor of our recipe
metrics:
  controls: false
hydra:
  sweeper:
    params:
      residual_motion: "false"
