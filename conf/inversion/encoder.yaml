# Codes from the encoder alone.
_target_: tempcons.inversion.methods.Encoder
