# StyleCLIP's latent mapper (Patashnik 2021, Section 5), trained until its images match the text. It is cached for all
# clips, and needs the extra "clip" and a GPU. The values are those of StyleCLIP's code, without its identity loss.
name: mapper_text
description: a mapper trained from edit.source to edit.target (texts), by StyleCLIP's objective
layer: auto
source: a face
target: a face with a beard
training:
  steps: 50000
  batch: 2
  lr: 0.5  # this is high because the mapper's layers scale their learning rate by 0.01
  lambda_global: 1.0
  lambda_l2: 0.8
  clip: {clip-vit-b-32: 1.0}
ffhq: {_target_: tempcons.editing.editors.TextMapper, strength: 0.1}
