# The paper's choice for the domain: pti for in, restyle_psp for out. For family=ffhq, whose default it is.
defaults:
  - /domain/inversion@_here_: ${domain}
