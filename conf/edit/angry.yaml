# With family=ffhq, this is a StyleCLIP mapper on PTI codes, at StyleCLIP's strength (Sections 4.1 and 4.3, Table 2).
name: angry
description: lowered brows and a tight mouth
layer: surface
surface: {keep_tone: true}
retouch: [{kind: angry}]
mobile: {_target_: tempcons.editing.editors.Direction, weights: angry, strength: 1.3}
ffhq: {_target_: tempcons.editing.editors.Mapper, weights: styleclip-angry, strength: 0.1}
