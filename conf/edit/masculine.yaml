name: masculine
description: a more masculine face
layer: surface
surface: {keep_tone: true}
mobile: {kind: direction, weights: masculine}
ffhq: {kind: direction, weights: masculine}
