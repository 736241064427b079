# family=ffhq: InterFaceGAN (Shen 2020) along W, any inversion; not in the paper.
name: older
description: an older face
layer: surface
surface: {displacement: 0.0, contrast: 1.3, keep_tone: true, relief_only: true}
retouch: [{kind: ageing, strength: 0.45}, {kind: sagging}]
mobile: {kind: direction, weights: older, strength: 1.45, part: head}
ffhq: {kind: direction, weights: interfacegan-age, strength: 3.0}
