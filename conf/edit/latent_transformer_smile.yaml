# The baseline of Section 4.5 (Table 2): Yao 2021; the strength is a factor of the authors' coefficient.
name: latent_transformer_smile
description: a smile, by the Latent Transformer
layer: surface
surface: {keep_tone: true}
ffhq: {_target_: tempcons.editing.editors.LatentTransformer, weights: latent-transformer-smiling}
