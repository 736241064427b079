# StyleGAN-NADA (Gal 2022) trains the generator until its images change as the two texts do. The result is cached for
# all clips. It needs the extra "clip", and with family=ffhq a GPU. These are StyleGAN-NADA's own values, for family=ffhq:
#   edit.training.steps=300 edit.training.lr=1.6e-3 edit.training.schedule=constant
defaults:
  - override /domain@_global_.domain: out
name: nada_text
description: a style of your own, from a text such as edit.target="oil painting", by StyleGAN-NADA
layer: replacement
source: photo
target: sketch
video_steps: 0  # 80 further steps keep blinks and the skin's brightness (docs/styles.md)
training:
  steps: 120
  batch: 2
  lr: 2.0e-3
  schedule: cosine
  lambda_direction: 1.0
  lambda_global: 0.0
  clip: {clip-vit-b-32: 1.0, clip-vit-b-16: 1.0}
mobile: {_target_: tempcons.editing.editors.TextStyle, part: head, first_layer: 5}  # layers below 32 px stay frozen
ffhq: {_target_: tempcons.editing.editors.TextStyle}
