# Optimise each frame's code, starting from the mean code. This works with any generator.
_target_: tempcons.editing.inversion.methods.Projection
projection: {steps: "${oc.select:budget.inversion.projection_steps,450}", batch: 4, lr: 0.01, size: 256, lambda_l2: 0.1, lambda_lpips: 1.0}
