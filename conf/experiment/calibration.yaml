# @package _global_
# Why recipe=paper has other values on the default family: phase 2 alone, with one change in each job (conf/ablation).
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
