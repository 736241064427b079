# With family=ffhq, this is a StyleCLIP mapper on PTI codes (Sections 4.1 and 4.3, Table 2).
# Its strength is that of the paper's released code.
name: eyeglasses
description: a pair of glasses
layer: accessory
reversed_layer: replacement
mobile: {_target_: tempcons.editing.editors.Direction, weights: eyeglasses, strength: 1.2, part: eyes}
ffhq: {_target_: tempcons.editing.editors.Mapper, weights: styleclip-eyeglasses, strength: 0.15, part: eyes}
recipes:  # glasses need longer steps in phase 1 (Section 4.3)
  paper: {alpha: 0.12}
  released_code: {alpha: 0.05}
  tempcons: {phase1_lr: 10.5}
