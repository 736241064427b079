# With family=ffhq, this is a StyleCLIP mapper on PTI codes, at StyleCLIP's strength (Sections 4.1 and 4.3, Table 2).
name: depp
description: a likeness of Johnny Depp
layer: replacement
source: a man
target: Johnny Depp
mobile: {_target_: tempcons.editing.editors.Prompt, part: head}
ffhq: {_target_: tempcons.editing.editors.Mapper, weights: styleclip-depp, strength: 0.1}
