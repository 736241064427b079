# family=ffhq: a StyleCLIP mapper on PTI codes (Sections 4.1 and 4.3, Table 2); the strength is StyleCLIP's.
# No public file was found: train one with edit=mapper_text edit.target="a face with a beard".
name: beard
description: a full beard
mobile: {kind: direction, weights: beard, strength: 0.9, own_lips: true}
ffhq: {kind: mapper, weights: styleclip-beard, strength: 0.1}
