# GANSpace (Härkönen 2020): a principal direction of W, in standard deviations.
name: ganspace
description: along a principal direction of the codes, edit.component=0, 1, ...
layer: replacement
component: 0
rows: null  # rows of the codes to move; the published edits name them
ffhq: {_target_: tempcons.editing.editors.GANSpace, weights: ganspace-ffhq, strength: 2.0}
