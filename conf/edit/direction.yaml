# Move the codes along your own direction in W+, such as one of InterFaceGAN or STIT.
# The file is a .npy, .npz or .pt with an array of shape (D,), (1, D), (L, D) or (1, L, D).
# For your own StyleCLIP mapper, set edit._target_=tempcons.editing.editors.Mapper.
# For your own adapted generator, set edit._target_=tempcons.editing.editors.AdaptedGenerator.
name: direction
description: along your own direction, edit.file=PATH of a .npy, .npz or .pt file
layer: replacement
file: ???
rows: null  # rows of the codes to move, such as [0,1,2,3]; null: all
_target_: tempcons.editing.editors.Direction
