# With family=ffhq, this is a direction of InterFaceGAN (Shen 2020), for any inversion. It is not in the paper.
name: smile
description: a smile
layer: surface
surface: {keep_tone: true}
mobile: {_target_: tempcons.editing.editors.Direction, weights: smile, strength: 1.0}
ffhq: {_target_: tempcons.editing.editors.Direction, weights: interfacegan-smile, strength: 3.0}
