# Codes from ReStyle on pSp (Alaluf et al. 2021): the paper's choice out-of-domain (Section 4.2). For family=ffhq.
_target_: tempcons.editing.inversion.methods.Encoder
network: restyle_psp
