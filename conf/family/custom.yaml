# A generator of your own: family=custom family.generator._target_=MODULE.CLASS (docs/develop.md).
defaults:
  - override /inversion@_global_.inversion: optimization
  - override /edit@_global_.edit: direction
name: custom
generator:
  _target_: ???
size: null  # the size that the generator renders
flow: {_target_: tempcons.networks.weights.flow.pretrained_raft, weights: flow, size: null, updates: 2}
measuring_flow: {_target_: tempcons.networks.flow.DISFlow}
second_flow: null
recipes:
  tempcons:
    first_layer: 0
    patch: 1.0  # a plain module can only render entire images, so a patch would save nothing
    target_solver: steady  # a mean would blur an edit that flickers strongly
    target_data: 0.0
    style_kernel_lr: 0.018
