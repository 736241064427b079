# @package _global_
# The study in README: our recipe, the controls, the paper's recipe and Deep Video Prior on twenty people.
#   python -m experiments.paper.clips
#   python train.py -m experiment=twenty_people hydra/launcher=joblib
#   tempcons sweep table outputs/sweeps/twenty_people --methods
# The first command downloads the clips into data/people. twenty_people_paper.yaml adds the paper's whole pipeline.
# Their files in conf/clip/people were written before any result, by two rules:
# - The clips take the paper's ten edits in turn, both in alphabetical order.
# - The 32 frames surround the first blink within the first 100 frames, or else the middle of those frames.
defaults:
  - override /compare: paper
  - override /baselines: [dvp]
phase: both
compare:
  typical_anchor: true  # the anchor of our recipe
family:
  second_flow: {_target_: tempcons.networks.flow.FarnebackFlow}
metrics:
  controls: true
  same_motion_step: true
sweep:
  name: twenty_people
hydra:
  sweeper:
    params:
      residual_motion: true,false  # the second half of the jobs finds all trainings in the cache
      clip: >-
        people/dim_studio, people/elf_source, people/eyeglasses_source, people/fringe, people/glasses_beard,
        people/hat_beard, people/headscarf_rose, people/lively, people/locs_grimace, people/older_source,
        people/phone_at_cheek, people/princess_source, people/profile, people/ravdess_sad, people/slow_blink,
        people/small_hand, people/speaker, people/street_selfie, people/thumbs_up, people/turn_long_hair
