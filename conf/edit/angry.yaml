# family=ffhq: a StyleCLIP mapper on PTI codes (Sections 4.1 and 4.3, Table 2); the strength is StyleCLIP's.
name: angry
description: lowered brows and a tight mouth
layer: surface
surface: {keep_tone: true}
retouch: [{kind: angry}]
mobile: {kind: direction, weights: angry, strength: 1.3}
ffhq: {kind: mapper, weights: styleclip-angry, strength: 0.1}
