# The Latent Transformer (Yao 2021), applied frame by frame (paper, Section 4.5).
# It needs family=ffhq, and edit=eyeglasses or edit=smile.
defaults:
  - /edit@latent_transformer.edit: latent_transformer_${edit}
