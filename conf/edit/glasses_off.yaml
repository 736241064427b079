name: glasses_off
description: the person's glasses taken off
layer: replacement
reversed_layer: accessory
mobile: {kind: direction, weights: eyeglasses, strength: -1.3, part: eyes}
ffhq: {kind: direction, weights: eyeglasses, strength: -1.3, part: eyes}
