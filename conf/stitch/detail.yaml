# The edit is composited as layers (docs/layers.md), which preserve the source's detail. Styles are pasted with a
# feathered border, and the rest of the frame is recoloured to match.
detail: true
recolour: true
mode: feather
# What is replaced: face (up to its outline, or the part that the edit changes), eyes, head, or crop (the whole square).
region: face
feather: 0.1  # fraction of the crop's side
tuning: null
