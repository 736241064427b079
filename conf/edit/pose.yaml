# With family=ffhq, this is a direction of InterFaceGAN (Shen 2020), for any inversion. It is not in the paper.
name: pose
description: the head turned; edit.strength=-1 turns it the other way
layer: replacement
ffhq: {_target_: tempcons.editing.editors.Direction, weights: interfacegan-pose, strength: 3.0}
