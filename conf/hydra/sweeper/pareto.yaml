# Search for the Pareto front of the warping error and LPIPS to the direct edit:
#   train.py -m hydra/sweeper=pareto 'lambda_r=tag(log,interval(20,500))' 'alpha=interval(0.01,0.15)'
# sweep.objectives chooses other metrics.
# The seed makes the search repeatable: the same command proposes the same jobs, and skips the finished ones.
_target_: hydra_plugins.hydra_optuna_sweeper.optuna_sweeper.OptunaSweeper
sampler:
  _target_: optuna.samplers.NSGAIISampler
  seed: 0
  population_size: 8
direction: null  # each objective has its usual direction
storage: null
study_name: null
n_trials: 24
n_jobs: 0  # the trials that are launched together; 0 is as many as this machine's launcher runs at a time
# A failed trial is left out of the search, and the sweep then exits with code 1.
max_failure_rate: 1.0
search_space: null
custom_search_space: null
params: null
