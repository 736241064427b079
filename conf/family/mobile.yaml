# MobileStyleGAN, a small student of the paper's generator that reads the same codes and runs on a CPU.
# `make setup` downloads it. It is for research and evaluation only (docs/licences.md).
name: mobile
generator: mobilestylegan-ffhq
size: null  # px: 256, 512 or 1024; null: 256 on a CPU, 512 on a GPU
flow: {_target_: tempcons.networks.weights.flow.pretrained_raft, weights: flow, size: null, updates: 2}
measuring_flow: {_target_: tempcons.networks.flow.DISFlow}  # the flow of the metrics
second_flow: null  # {_target_: tempcons.networks.flow.FarnebackFlow} measures along a second flow too
# With this family, recipe=paper uses these values instead of the paper's (docs/method.md). null restores the paper's.
calibration:
  lambda_photo: 10.0  # the joint inversion's frames differ so little that L_r would outweigh L_photo
  lambda_eps: 1.0  # with more, the generator adds a grain to flat areas, because the flow can track it
  lambda_m: 0.5  # with more, the edit fades back into the source
  last_layer: 6  # 32 px; finer layers lower L_photo by blurring
  phase2_lr: 1.0e-3
  phase2_schedule: cosine
# inversion=pti and inversion=paper use these values instead of the paper's, which need a GPU and further downloads.
inversion:
  encoder: encoder  # our small encoder stands in for e4e and ReStyle
  pivotal_steps: ${oc.select:budget.inversion.mobile_pivotal_steps,320}
  pivotal_lr: 2.0e-3
