# More steps, on entire crops and without the low-resolution proxy. This budget is meant for a GPU.
defaults: [standard, _self_]
name: thorough
inversion: {codes_steps: 120, rough_ratio: 0.0, mobile_pivotal_steps: 1280}
thumbnails: false
in:
  phase2: {steps: 72}
out:
  phase1: {steps: 12, patch: 1.0}
  phase2: {steps: 150, patch: 1.0}
mesh:
  phase1: {steps: 24}
  phase2: {steps: 28, patch: 1.0}
