# The paper's inversion: pti for in-domain edits, and restyle_psp for out-of-domain ones.
# It is the default of family=ffhq.
defaults:
  - /domain/inversion@_here_: ${domain}
