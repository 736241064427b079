# @package _global_
# The study of twenty_people.yaml without the paper's recipe and Deep Video Prior, which take most of its time.
#   python train.py -m experiment=twenty_people_controls hydra/launcher=joblib
# With the same cache, the whole study repeats none of these trainings.
defaults:
  - twenty_people
  - override /compare: null
  - override /baselines: []
compare: null
sweep:
  name: twenty_people_controls
