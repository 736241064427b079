# Optimise each frame's W+ code separately, with the losses of phase 1 (paper, Fig. 6).
wplus:
  lr: 0.01  # in the units of the codes; the paper gives no value
