# About the same as quick on a short clip. A longer clip gets more steps.
defaults: [quick, _self_]
name: standard
growth: 0.4
out:
  phase1: {steps: 6}  # few steps suffice, because phase 1 starts at the calm codes
