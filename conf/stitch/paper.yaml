# The paper's phase 3: tuned for in-domain edits, and feather for out-of-domain ones.
defaults:
  - /domain/stitch@_here_: ${domain}
