# family=ffhq: InterFaceGAN (Shen 2020) along W, any inversion; not in the paper.
name: older
description: an older face
mobile: {kind: direction, weights: older, strength: 1.1, part: head, own_lips: true}
ffhq: {kind: direction, weights: interfacegan-age, strength: 3.0}
