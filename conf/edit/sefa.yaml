# SeFa (Shen 2021) computes a direction from the generator's own weights, so it needs no file.
name: sefa
description: along a direction that changes the styles most, edit.component=0, 1, ...
layer: replacement
component: 0
rows: null  # rows of the codes to analyse and move, such as [4,5,6,7]; null: all
mobile: {_target_: tempcons.editing.editors.SeFa, strength: 2.0}
ffhq: {_target_: tempcons.editing.editors.SeFa, strength: 2.0}
