# With family=ffhq, this is a StyleCLIP mapper on PTI codes, at StyleCLIP's strength (Sections 4.1 and 4.3, Table 2).
# We found no public mapper for beards. Train one with edit=mapper_text edit.target="a face with a beard".
name: beard
description: a full beard
layer: surface
reversed_layer: replacement
surface: {displacement: 0.0, keep_tone: true}
mobile: {_target_: tempcons.editing.editors.Direction, weights: beard, strength: 0.9}
ffhq: {_target_: tempcons.editing.editors.Mapper, weights: styleclip-beard, strength: 0.1}
