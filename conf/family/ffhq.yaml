# The paper's networks: StyleGAN2 for faces at 1024 px, RAFT, LPIPS. Everything is downloaded (docs/gpus.md).
defaults:
  - override /recipe@_global_.recipe: paper
  - override /inversion@_global_.inversion: paper
  - override /edit@_global_.edit: eyeglasses
name: ffhq
generator: stylegan2-ada-ffhq  # Section 4.1; PTI's start. Or the path of a StyleGAN2 checkpoint.
size: null  # the generator's own, 1024 px
needs_gpu: true
# Section 3.2; size and updates are the released code's.
flow: {_target_: tempcons.networks.weights.flow.pretrained_raft, weights: raft-large, size: 256, updates: 20}
measuring_flow: null  # the same
second_flow: {_target_: tempcons.networks.weights.flow.pretrained_raft, weights: raft-small, updates: 20}
recipes:
  tempcons: {patch: 1.0}  # StyleGAN2 is not much faster on a patch
