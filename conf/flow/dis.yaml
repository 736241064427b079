# Use OpenCV's dense inverse search (DIS) for the losses too. It is faster, but L_eps then has no gradient.
_target_: tempcons.networks.flow.DISFlow
