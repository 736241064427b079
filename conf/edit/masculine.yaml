name: masculine
description: a more masculine face
layer: surface
surface: {keep_tone: true}
mobile: {_target_: tempcons.editing.editors.Direction, weights: masculine}
ffhq: {_target_: tempcons.editing.editors.Direction, weights: masculine}
