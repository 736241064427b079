# With family=ffhq, this is a StyleGAN-NADA generator on ReStyle codes (Sections 4.1 and 4.2, Table 1).
defaults:
  - override /domain@_global_.domain: out
name: nada_sketch
description: a pencil sketch
layer: replacement
mobile: {_target_: tempcons.editing.editors.Style, weights: nada_sketch}  # docs/styles.md
ffhq: {_target_: tempcons.editing.editors.AdaptedGenerator, weights: nada-sketch}
