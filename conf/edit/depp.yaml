# family=ffhq: a StyleCLIP mapper on PTI codes (Sections 4.1 and 4.3, Table 2); the strength is StyleCLIP's.
name: depp
description: a likeness of Johnny Depp
layer: replacement
source: a man
target: Johnny Depp
mobile: {kind: words, part: head}
ffhq: {kind: mapper, weights: styleclip-depp, strength: 0.1}
