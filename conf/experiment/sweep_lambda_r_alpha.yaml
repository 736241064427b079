# @package _global_
# What regularisation (lambda_r) and the reach of phase 1 (alpha) gain in E_warp, and cost in LPIPS and drift:
#   python train.py -m experiment=sweep_lambda_r_alpha
#   tempcons sweep plot outputs/sweeps/lambda_r_alpha
# It takes the paper's recipe: in the default one, the target outweighs L_r (docs/results.md).
defaults:
  - override /recipe: paper
phase: both
sweep:
  name: lambda_r_alpha
hydra:
  sweeper:
    params:
      lambda_r: 20,200,2000
      alpha: 0.04,0.12
