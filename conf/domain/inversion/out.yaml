# The paper inverts with ReStyle for out-of-domain edits (Section 4.2).
# With family=ffhq, a style's generator would replace the one that PTI tunes. A style of the default family changes the
# tuned generator instead, so inversion=pti works with it.
defaults:
  - /inversion/restyle_psp@_here_
  - _self_
network: ${oc.select:family.inversion.encoder,restyle_psp}
