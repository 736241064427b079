# With family=ffhq, this is a StyleCLIP mapper on PTI codes, at StyleCLIP's strength (Sections 4.1 and 4.3, Table 2).
name: surprised
description: wide eyes and an open mouth
layer: replacement  # it opens a closed mouth, whose inside the source lacks
protected_region: upper_face  # brows and lids move on the mesh, and stay the person's own
retouch: [{kind: surprised}]
mobile: {_target_: tempcons.editing.editors.Direction, weights: surprised, strength: 0.8}
ffhq: {_target_: tempcons.editing.editors.Mapper, weights: styleclip-surprised, strength: 0.1}
