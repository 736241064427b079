# family=ffhq: a StyleGAN-NADA generator on ReStyle codes, inversion=restyle_psp (Sections 4.1 and 4.2, Table 1).
name: nada_elf
description: an elf with pointed ears
layer: replacement
mobile: {kind: generator, weights: nada_elf}  # docs/styles.md
ffhq: {kind: checkpoint, weights: nada-elf}
