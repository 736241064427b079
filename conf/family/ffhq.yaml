# The paper's networks: StyleGAN2 for faces at 1024 px, RAFT, LPIPS. Everything is downloaded (docs/gpus.md).
defaults:
  - override /recipe@_global_.recipe: paper
  - override /inversion@_global_.inversion: pti
  - override /edit@_global_.edit: eyeglasses
name: ffhq
generator: stylegan2-ada-ffhq     # Section 4.1; PTI's start
size: 1024
# Section 3.2; size and updates are the released code's.
flow: {kind: raft_large, weights: raft-large, size: 256, updates: 20}
measuring_flow: null  # the same
second_flow: {kind: raft_small, weights: raft-small, updates: 20}
