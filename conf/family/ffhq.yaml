# The paper's networks: StyleGAN2 for faces at 1024 px, RAFT, LPIPS. Everything is downloaded (docs/gpus.md).
defaults:
  - override /recipe@_global_.recipe: paper
  - override /inversion@_global_.inversion: paper
  - override /edit@_global_.edit: eyeglasses
name: ffhq
generator: stylegan2-ada-ffhq  # as in Section 4.1; or give the path of a StyleGAN2 checkpoint
size: null  # the size that the generator renders, 1024 px
needs_gpu: true
# RAFT, as in Section 3.2. The size and the number of updates are those of the released code.
flow: {_target_: tempcons.networks.weights.flow.pretrained_raft, weights: raft-large, size: 256, updates: 20}
measuring_flow: null  # measure with the flow above
second_flow: {_target_: tempcons.networks.weights.flow.pretrained_raft, weights: raft-small, updates: 20}
recipes:
  tempcons: {patch: 1.0}  # StyleGAN2 is not much faster on a patch
