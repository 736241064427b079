# PTI (Section 4.1).
defaults:
  - /inversion/pti@_here_
