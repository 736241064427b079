# Along your own direction in W+: .npy, .npz or .pt of (D,), (1, D), (L, D) or (1, L, D); InterFaceGAN's and STIT's fit.
# edit._target_=tempcons.editing.editors.Mapper, or .AdaptedGenerator: your own StyleCLIP mapper or adapted generator.
name: direction
description: along your own direction, edit.file=PATH of a .npy, .npz or .pt file
layer: replacement
file: ???
rows: null  # rows of the codes to move, such as [0,1,2,3]; null: all
_target_: tempcons.editing.editors.Direction
