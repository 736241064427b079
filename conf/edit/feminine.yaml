# family=mobile: stronger, long hair grows too, which would end at the face.
name: feminine
description: a more feminine face
layer: surface
surface: {keep_tone: true}
mobile: {_target_: tempcons.editing.editors.Direction, weights: feminine, strength: 0.65}
ffhq: {_target_: tempcons.editing.editors.Direction, weights: feminine}
