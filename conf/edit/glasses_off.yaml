name: glasses_off
description: the person's glasses taken off
layer: replacement
reversed_layer: accessory
mobile: {_target_: tempcons.editing.editors.Direction, weights: eyeglasses, strength: -1.3, part: eyes}
ffhq: {_target_: tempcons.editing.editors.Direction, weights: eyeglasses, strength: -1.3, part: eyes}
