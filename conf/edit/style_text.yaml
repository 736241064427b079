# StyleCLIP's global direction of two texts (Patashnik 2021, Section 6), from the channel relevance that its
# authors measured and CLIP's text features. Needs the extra "clip".
name: style_text
description: the change from edit.source to edit.target (texts), by StyleCLIP's global directions
layer: auto
source: a face
target: a smiling face
threshold: 0.1  # beta; more channels move the lower it is (STIT takes 0.2)
ffhq: {_target_: tempcons.editing.editors.GlobalDirection, weights: styleclip-global-directions, strength: 4.0}
