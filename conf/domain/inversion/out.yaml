# ReStyle (Section 4.2): an adapted generator takes the place of the one that PTI would tune.
defaults:
  - /inversion/restyle_psp@_here_
