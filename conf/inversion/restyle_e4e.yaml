# Codes from ReStyle on e4e (Alaluf et al. 2021). For family=ffhq.
_target_: tempcons.editing.inversion.methods.Encoder
network: restyle_e4e
