# family=ffhq: a StyleGAN-NADA generator on ReStyle codes, inversion=restyle_psp (Sections 4.1 and 4.2, Table 1).
name: nada_disney_princess
description: a cartoon princess
layer: replacement
mobile: {kind: generator, weights: nada_disney_princess}  # docs/styles.md
ffhq: {kind: checkpoint, weights: nada-disney-princess}
