# With family=mobile, a larger strength also grows long hair, which would be cut off at the face's outline.
name: feminine
description: a more feminine face
layer: surface
surface: {keep_tone: true}
mobile: {_target_: tempcons.editing.editors.Direction, weights: feminine, strength: 0.65}
ffhq: {_target_: tempcons.editing.editors.Direction, weights: feminine}
