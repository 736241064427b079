# Edit by a text prompt, without training: python train.py "edit=heavy make-up" (docs/words.md).
name: ${.target}
description: a text prompt, such as edit="heavy make-up"
layer: auto
check_result: true  # test on one frame whether the edit is visible, and adapt the strength
source: a person  # what edit.target is compared with
target: a man with a mustache
mobile: {_target_: tempcons.studio.prompts.editor.Prompt, part: head}
ffhq: {_target_: tempcons.studio.prompts.editor.Prompt, part: head}
