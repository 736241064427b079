# family=ffhq: a StyleGAN-NADA generator on ReStyle codes, inversion=restyle_psp (Sections 4.1 and 4.2, Table 1).
name: nada_elf
description: an elf with pointed ears
layer: replacement
ffhq: {kind: checkpoint, weights: nada-elf}
