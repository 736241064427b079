# family=mobile: stronger, long hair grows too, which would end at the face.
name: feminine
description: a more feminine face
mobile: {kind: direction, weights: feminine, strength: 0.65, own_lips: true}
ffhq: {kind: direction, weights: feminine}
