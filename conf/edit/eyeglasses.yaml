# family=ffhq: a StyleCLIP mapper on PTI codes (Sections 4.1 and 4.3, Table 2); the strength is the released code's.
name: eyeglasses
description: a pair of glasses
layer: accessory
reversed_layer: replacement
mobile: {kind: direction, weights: eyeglasses, strength: 1.2, part: eyes}
ffhq: {kind: mapper, weights: styleclip-eyeglasses, strength: 0.15, part: eyes}
