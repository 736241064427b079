name: masculine
description: a more masculine face
mobile: {kind: direction, weights: masculine, own_lips: true}
ffhq: {kind: direction, weights: masculine}
