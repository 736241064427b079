name: beard_off
description: the person's beard shaved off
layer: replacement
mobile: {_target_: tempcons.editing.editors.Direction, weights: beard, strength: -0.4}
ffhq: {_target_: tempcons.editing.editors.Direction, weights: beard, strength: -1.0}
