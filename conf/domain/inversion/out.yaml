# The paper inverts with ReStyle for out-of-domain edits (Section 4.2).
# PTI would be of no use, because the style's generator replaces the one that PTI tunes.
defaults:
  - /inversion/restyle_psp@_here_
  - _self_
network: ${oc.select:family.inversion.encoder,restyle_psp}
