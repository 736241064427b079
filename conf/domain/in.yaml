# In-domain: the edit changes the latent codes, and L_M keeps the rest of the image close to the source (Eq. 5).
# Each recipe reads its own section. Set a value by its name in the recipe, as in phase1.lr=0.1.
name: in
paper:  # Section 4.3
  lambda_m: ${oc.select:family.calibration.lambda_m,7.5}  # the released code's value; the paper gives none
  frozen_share: 0.0
  phase1: {lr: 0.05, epochs: 10}
  phase2: {lr: "${oc.select:family.calibration.phase2_lr,1.0e-4}", epochs: 5}
paper_literal:  # the values above that a family may calibrate
  lambda_m: 7.5
  phase2: {lr: 1.0e-4}
released_code:
  lambda_m: 7.5
  lambda_m_phase1: 0.5
  lambda_r: 100.0
  phase1: {lr: 1.0e-3, epochs: 10}
  phase2: {lr: 1.0e-4, epochs: 3}
tempcons:
  target_anchor: 2.5
  target_data: 0.1
  mapper_init: calm
  lambda_photo: 40.0
  phase1: {steps: "${budget.in.phase1.steps}", patch: "${budget.in.phase1.patch}"}
  phase2: {steps: "${budget.in.phase2.steps}", patch: "${budget.in.phase2.patch}", kernel_lr: 0.02}
# These values replace the ones above for a layer on the mesh, which averages its reference frames (docs/layers.md).
mesh:
  tempcons:
    mapper_init: zero  # solving mixes frames, and reference frames are too different for that
    phase1: {steps: "${budget.mesh.phase1.steps}"}
    phase2: {steps: "${budget.mesh.phase2.steps}", patch: "${budget.mesh.phase2.patch}"}
