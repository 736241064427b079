# The edit comes into the source as layers (docs/layers.md), which keep its detail. Looks are pasted with a soft
# border, and the rest of the frame takes on their colours.
detail: true
recolour: true
mode: feather
region: face  # face: up to its outline, or the part that the edit changes | eyes | head | crop: the whole square
feather: 0.1  # share of the square's side
tuning: null
