# The paper uses stitch tuning for in-domain edits (Section 3.4).
defaults:
  - /stitch/tuned@_here_
