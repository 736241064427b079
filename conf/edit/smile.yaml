# family=ffhq: InterFaceGAN (Shen 2020) along W, any inversion; not in the paper.
name: smile
description: a smile
layer: surface
surface: {keep_tone: true}
mobile: {kind: direction, weights: smile, strength: 1.0}
ffhq: {kind: direction, weights: interfacegan-smile, strength: 3.0}
