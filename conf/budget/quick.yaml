# The fewest steps that work. Their number doesn't depend on the length of the clip.
# A budget holds the steps of the inversion and of recipe=tempcons. Change a value by its own name: phase2.steps=200.
name: quick
inversion: {codes_steps: 26, rough_ratio: 3.5, mobile_pivotal_steps: 320}
thumbnails: true
growth: 0.0  # a clip of more than 32 frames multiplies the phases' steps by (frames / 32) ** growth
detail_factor: 0.4  # multiplies the phases' steps for a style whose frames have their own detail; more gain little
divide_steps: true  # several devices divide the phases' steps among them
in:
  phase1: {steps: 36, patch: 1.0}  # phase 1 trains on the proxy, which a patch would hardly speed up
  phase2: {steps: 24, patch: 1.0}
out:
  phase1: {steps: 6, patch: 0.5}  # few steps suffice, because phase 1 starts at the calm codes
  phase2: {steps: 80, patch: 0.5}
mesh:  # A layer on the mesh averages its reference frames, so they need fewer steps.
  phase1: {steps: 12}
  phase2: {steps: 14, patch: 0.625}
