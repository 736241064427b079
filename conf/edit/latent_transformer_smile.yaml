# The Latent Transformer (Yao 2021), a baseline of Section 4.5. The strength multiplies its authors' coefficient.
name: latent_transformer_smile
description: a smile, by the Latent Transformer
layer: surface
surface: {keep_tone: true}
ffhq: {_target_: tempcons.editing.editors.LatentTransformer, weights: latent-transformer-smiling}
