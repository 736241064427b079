# family=ffhq: a StyleGAN-NADA generator on ReStyle codes, inversion=restyle_psp (Sections 4.1 and 4.2, Table 1).
name: nada_pixar
description: a character of a computer-animated film
layer: replacement
mobile: {kind: generator, weights: nada_pixar}  # docs/styles.md
ffhq: {kind: checkpoint, weights: nada-pixar}
