# StyleCLIP's global directions (Patashnik 2021, Section 6) from an array (S,): over the channels of all
# convolutions (6048 at 1024 px), or of these and the RGB outputs (9088). The styles of all frames move alike.
name: style
description: along your own direction in style space, edit.file=PATH of a .npy, .npz or .pt file
layer: replacement
file: ???
_target_: tempcons.editing.editors.StyleSpaceDirection
