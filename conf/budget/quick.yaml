# The fewest steps that work, whatever the clip's length. A budget holds the steps of inversion=joint and recipe=tempcons;
# set a single one by its name there, as in phase2.steps=200.
name: quick
inversion: {codes_steps: 26, noise_steps: 48, rough_ratio: 3.5}
thumbnails: true
growth: 0.0  # the phases' steps hold for 32 frames, and grow with this power of their number
in:
  phase1: {steps: 36, patch: 1.0}  # the proxy is not much faster on a patch
  phase2: {steps: 24, patch: 1.0}
out:
  phase1: {steps: 12, patch: 0.5}
  phase2: {steps: 80, patch: 0.5}
mesh:  # the reference frames of a layer on the mesh, which averages them
  phase1: {steps: 12}
  phase2: {steps: 14, patch: 0.625}
