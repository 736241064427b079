# With family=ffhq, this is a direction of InterFaceGAN (Shen 2020), for any inversion. It is not in the paper.
name: older
description: an older face
layer: surface
surface: {displacement: 0.0, contrast: 1.3, keep_tone: true, relief_only: true}
retouch: [{kind: ageing, strength: 0.45}, {kind: sagging}]
mobile: {_target_: tempcons.editing.editors.Direction, weights: older, strength: 1.45, part: head}
ffhq: {_target_: tempcons.editing.editors.Direction, weights: interfacegan-age, strength: 3.0}
