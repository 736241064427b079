# @package family.flow
# Use OpenCV's dense inverse search (DIS) for the losses too. It is faster, but L_eps then has no gradient.
kind: dis
weights: null
