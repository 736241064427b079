# As quick on a short clip; a longer one gets more steps.
defaults: [quick, _self_]
name: standard
growth: 0.4
out:
  phase1: {steps: 6}  # its solved start does most of the work
