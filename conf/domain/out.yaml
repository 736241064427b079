# Out-of-domain: a fine-tuned generator renders the edit, so there is no L_M (Eq. 8).
# Each recipe reads its own section. Set a value by its name in the recipe, as in phase1.lr=0.1.
name: out
paper:  # Section 4.2
  lambda_m: 0.0
  frozen_share: 0.4444  # the last 8 of 18 layers are frozen (Section 3.3)
  phase1: {lr: 0.005, epochs: 5}
  phase2: {lr: "${oc.select:family.calibration.phase2_lr,8.0e-4}", epochs: 5}
paper_literal:  # the values above that a family may calibrate
  lambda_m: 0.0
  phase2: {lr: 8.0e-4}
released_code:  # The released code can't run out-of-domain edits, but its script names these values.
  lambda_m: 0.0
  lambda_m_phase1: 0.0
  lambda_r: 200.0
  phase1: {lr: 1.0e-5, epochs: 5}
  phase2: {lr: 2.0e-4, epochs: 10}
tempcons:
  target_anchor: 2.0
  target_data: 0.1
  mapper_init: calm
  lambda_photo: 120.0
  phase1: {steps: "${budget.out.phase1.steps}", patch: "${budget.out.phase1.patch}"}
  phase2:
    steps: ${budget.out.phase2.steps}
    patch: ${budget.out.phase2.patch}
    kernel_lr: ${oc.select:family.recipes.tempcons.style_kernel_lr,0.012}  # with more, faint lines fade
