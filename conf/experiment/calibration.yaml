# @package _global_
# Show why recipe=paper needs other values on the default family.
# Each job runs phase 2 alone, with one change from conf/ablation.
#   python train.py -m experiment=calibration
#   tempcons sweep table outputs/sweeps/calibration
defaults:
  - override /recipe: paper
  - override /edit: surprised
phase: generator
sweep:
  name: calibration
hydra:
  sweeper:
    params:
      ablation: calibrated,paper_values,lambda_eps,lambda_r,lambda_m,learning_rate,all_layers,schedule,flow_size,steps
