# The Latent Transformer (Yao 2021), a baseline of Section 4.5. The strength multiplies its authors' coefficient.
name: latent_transformer_eyeglasses
description: a pair of glasses, by the Latent Transformer
layer: accessory
reversed_layer: replacement
ffhq: {_target_: tempcons.editing.editors.LatentTransformer, weights: latent-transformer-eyeglasses, part: eyes}
