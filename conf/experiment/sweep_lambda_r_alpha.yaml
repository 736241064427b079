# @package _global_
# What regularisation (lambda_r) and the reach of phase 1 (alpha) gain in consistency, and cost in distance to the edit:
#   python train.py -m experiment=sweep_lambda_r_alpha
#   python -m tempcons.sweep report outputs/sweeps/lambda_r_alpha
#   python -m tempcons.sweep plot outputs/sweeps/lambda_r_alpha
phase: both
sweep:
  name: lambda_r_alpha
hydra:
  sweeper:
    params:
      lambda_r: 50,100,200
      alpha: 0.04,0.12
