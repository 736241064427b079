# StyleCLIP's global direction between two texts (Patashnik 2021, Section 6). It needs the extra "clip".
# The direction comes from CLIP's text features, and from the relevance that StyleCLIP's authors measured per channel.
name: style_text
description: the change from edit.source to edit.target (texts), by StyleCLIP's global directions
layer: auto
source: a face
target: a smiling face
threshold: 0.1  # StyleCLIP's beta; a lower value moves more channels (STIT uses 0.2)
ffhq: {_target_: tempcons.editing.editors.GlobalDirection, weights: styleclip-global-directions, strength: 4.0}
