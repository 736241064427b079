# family=ffhq: InterFaceGAN (Shen 2020) along W, any inversion; not in the paper.
name: younger
description: a younger face
mobile: {kind: direction, weights: younger, own_lips: true}
ffhq: {kind: direction, weights: interfacegan-age, strength: -3.0}
