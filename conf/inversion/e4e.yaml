# Codes from e4e alone (Tov et al. 2021): easy to edit, but a less faithful reconstruction. For family=ffhq.
name: e4e
