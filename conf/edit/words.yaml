# What a text says, at once and without training: python train.py "edit=a man with a mustache" (docs/words.md).
name: ${.target}
description: what a text says, such as edit="a man with a mustache"
layer: auto
source: a person  # what edit.target is compared with
target: a man with a mustache
mobile: {kind: words, part: head}
ffhq: {kind: words, part: head}
