name: beard_off
description: the person's beard shaved off
mobile: {kind: direction, weights: beard, strength: -0.4}
ffhq: {kind: direction, weights: beard, strength: -1.0}
