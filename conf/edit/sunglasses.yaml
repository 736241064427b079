name: sunglasses
description: dark glasses
layer: accessory
reversed_layer: replacement
tinted: true
mobile: {_target_: tempcons.editing.editors.Direction, weights: sunglasses, strength: 1.0, part: eyes}
ffhq: {_target_: tempcons.editing.editors.Direction, weights: sunglasses, part: eyes}
