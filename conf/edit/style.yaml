# A global direction in style space, as in StyleCLIP (Patashnik 2021, Section 6). All frames move alike.
# The file holds one value per channel of all convolutions (6048 at 1024 px), or of these and the RGB outputs (9088).
name: style
description: along your own direction in style space, edit.file=PATH of a .npy, .npz or .pt file
layer: replacement
file: ???
_target_: tempcons.editing.editors.StyleSpaceDirection
