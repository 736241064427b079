name: beard_off
description: the person's beard shaved off
layer: replacement
mobile: {kind: direction, weights: beard, strength: -0.4}
ffhq: {kind: direction, weights: beard, strength: -1.0}
