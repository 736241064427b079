# With family=ffhq, this is a direction of InterFaceGAN (Shen 2020), for any inversion. It is not in the paper.
name: younger
description: a younger face
layer: surface
surface: {displacement: 0.0, keep_tone: true}
retouch: [{kind: cover_grey}, {kind: wrinkles}, {kind: lift}]
mobile: {_target_: tempcons.editing.editors.Direction, weights: younger}
ffhq: {_target_: tempcons.editing.editors.Direction, weights: interfacegan-age, strength: -3.0}
