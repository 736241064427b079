# A style differs from the source everywhere, so the paper only pastes it back (Section 3.4).
defaults:
  - /stitch/feather@_here_
