# The paper inverts with PTI for in-domain edits (Section 4.1).
defaults:
  - /inversion/pti@_here_
