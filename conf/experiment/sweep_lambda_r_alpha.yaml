# @package _global_
# Trade E_warp against LPIPS and drift, by the regularisation (lambda_r) and the step size of phase 1 (alpha):
#   python train.py -m experiment=sweep_lambda_r_alpha
#   tempcons sweep plot outputs/sweeps/lambda_r_alpha
# This sweep uses the paper's recipe. docs/results.md has one of the default recipe.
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
