# The Latent Transformer (Yao 2021), applied frame by frame (paper, Section 4.5).
# It has weights for family=ffhq, with edit=beard, eyeglasses or smile. Any other run leaves it out, and says so.
defaults:
  - _self_
  - optional /edit@latent_transformer.edit: latent_transformer_${edit}
latent_transformer: {}
