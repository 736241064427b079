# A style that is learned from portraits (docs/own_style.md). The run saves it as style.safetensors.
defaults:
  - override /domain@_global_.domain: out
name: examples
description: a style of your own, from portraits in edit.examples=FOLDER, or from the style file edit.file=PATH
layer: replacement
examples: null
file: null
steps: 400
clip_steps: null  # further steps with the frames of the clip; null: 30 % of steps
_target_: tempcons.studio.example_styles.editor.ExampleStyle
