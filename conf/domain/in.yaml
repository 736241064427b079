# In-domain: the edit changes the latent codes, and L_M keeps the rest of the image close to the source (Eq. 5).
# Each recipe reads its own section. Set a value by its name in the recipe, as in phase1.lr=0.1.
name: in
paper:  # Section 4.3
  lambda_m: ${oc.select:family.calibration.lambda_m,7.5}  # not given; the released code's
  frozen_share: 0.0
  phase1: {lr: 0.05, epochs: 10}
  phase2: {lr: 1.0e-4, epochs: 5}
released_code:
  lambda_m: 7.5
  lambda_r: 100.0
  phase1: {lr: 1.0e-3, epochs: 10}
  phase2: {lr: 1.0e-4, epochs: 3}
tempcons:
  target_anchor: 2.5
  target_data: 0.4
  phase1: {steps: 36, patch: 1.0}  # the proxy is not much faster on a patch
  phase2: {steps: 24, patch: 1.0}
# What differs for the keyframes of a layer on the mesh, which averages them (docs/layers.md).
mesh:
  tempcons:
    phase1: {steps: 12}
    phase2: {steps: 14, patch: 0.625}
