# StyleCLIP's latent mapper (Patashnik 2021, Section 5), trained until images are like the text, and kept for all
# clips. Needs the extra "clip" and a GPU. Values: the released code's, without its identity loss.
name: mapper_text
description: a mapper trained from edit.source to edit.target (texts), by StyleCLIP's objective
layer: auto
source: a face
target: a face with a beard
training:
  steps: 50000
  batch: 2
  lr: 0.5  # of layers whose weights learn 100 times slower
  lambda_global: 1.0
  lambda_l2: 0.8
  clip: {clip-vit-b-32: 1.0}
ffhq: {_target_: tempcons.editing.editors.TextMapper, strength: 0.1}
