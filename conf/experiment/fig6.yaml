# @package _global_
# The paper's Fig. 6: compare phase 1, where one MLP moves all codes, with optimising each code separately.
#   python train.py -m experiment=fig6
#   tempcons sweep paper outputs/sweeps/fig6
# The x-t slices are in every run's slices.png and report.html.
defaults:
  - override /recipe: paper
  - override /baselines: [wplus]
phase: latent
sweep:
  name: fig6
hydra:
  sweeper:
    params:
      edit: surprised,smile
