# Apply several edits in turn. A strength may follow a colon: python train.py "edit.stack=[smile,beard:0.5]"
# A path is the file of your own direction in latent space: "edit.stack=[./age.npy,smile]"
# At most one of the edits may replace the generator.
# A setting such as +edit.file=PATH or +edit.rows=[0,1,2,3] applies to all edits that have it.
name: stack
description: several edits at once, edit.stack=[smile,beard:0.5]
stack: ???
