# @package _global_
# Every edit of the default family on one clip, with the paper's recipe and the controls:
#   python train.py -m experiment=edits
#   tempcons sweep paper outputs/sweeps/edits
defaults:
  - override /compare: paper
phase: both
family:
  second_flow: {_target_: tempcons.networks.flow.FarnebackFlow}
metrics:
  controls: true
sweep:
  name: edits
hydra:
  sweeper:
    params:
      edit: sunglasses,eyeglasses,beard,smile,surprised,angry,younger,older,nada_sketch,nada_pixar
