name: sunglasses
description: dark glasses
layer: accessory
reversed_layer: replacement
tinted: true
mobile: {kind: direction, weights: sunglasses, strength: 1.0, part: eyes}
ffhq: {kind: direction, weights: sunglasses, part: eyes}
