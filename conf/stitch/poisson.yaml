# Poisson blending (Perez et al. 2003), without tuning. It keeps the edit's gradients, and takes the source's colours at
# the border.
defaults: [feather]
mode: poisson
