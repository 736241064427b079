# The crop is pasted with a feathered border, without tuning.
detail: false
recolour: false
mode: feather
region: crop  # crop: the whole square | face: up to its outline
feather: 0.1  # fraction of the crop's side
tuning: null
