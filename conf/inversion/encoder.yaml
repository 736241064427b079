# Codes from the encoder alone.
_target_: tempcons.editing.inversion.methods.Encoder
