# With family=ffhq, this is a StyleCLIP mapper on PTI codes, at StyleCLIP's strength (Sections 4.1 and 4.3, Table 2).
name: depp
description: a likeness of Johnny Depp
layer: replacement
source: a man
target: Johnny Depp
# StyleCLIP's mapper for this edit has a fine level, so the paper's phase 1 gets one too.
mobile: {_target_: tempcons.studio.prompts.editor.Prompt, part: head, mapper_levels: [coarse, medium, fine]}
ffhq: {_target_: tempcons.editing.editors.Mapper, weights: styleclip-depp, strength: 0.1}
