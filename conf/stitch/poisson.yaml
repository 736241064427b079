# Poisson blending (Perez et al. 2003) without tuning: the edit's gradients, with the source's colours at the border.
defaults: [feather]
mode: poisson
