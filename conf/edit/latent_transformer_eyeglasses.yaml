# The baseline of Section 4.5 (Table 2): Yao 2021; the strength is a factor of the authors' coefficient.
name: latent_transformer_eyeglasses
description: a pair of glasses, by the Latent Transformer
layer: accessory
reversed_layer: replacement
ffhq: {_target_: tempcons.editing.editors.LatentTransformer, weights: latent-transformer-eyeglasses, part: eyes}
