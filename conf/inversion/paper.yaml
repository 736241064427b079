# The paper's inversion: pti for in-domain edits, and restyle_psp for out-of-domain ones.
# It is the default of family=ffhq. With family=mobile, our small encoder stands in for e4e and ReStyle.
defaults:
  - /domain/inversion@_here_: ${domain}
