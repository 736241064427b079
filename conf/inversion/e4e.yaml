# Codes from e4e alone (Tov et al. 2021): easy to edit, but a less faithful reconstruction. For family=ffhq.
_target_: tempcons.editing.inversion.methods.Encoder
network: e4e
