# The Latent Transformer (Yao 2021), a baseline of Section 4.5. As its authors do, this reverses the attribute "no beard".
name: latent_transformer_beard
description: a beard, by the Latent Transformer
layer: surface
reversed_layer: replacement
surface: {displacement: 0.0, keep_tone: true}
ffhq: {_target_: tempcons.editing.editors.LatentTransformer, weights: latent-transformer-no-beard, strength: -1.0}
