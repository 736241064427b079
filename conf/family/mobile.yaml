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
  lambda_photo: 10.0  # with the paper's 1, L_r undoes most of the gain, because jointly inverted frames differ little
  lambda_eps: 1.0  # with the paper's 10, the generator adds a grain to flat areas, which our own flow can track
  lambda_m: 0.5  # with the 7.5 of the authors' code, the edit fades back into the source
  last_layer: 6  # 32 px. The paper has no limit, but finer layers lower L_photo by blurring.
  phase2_lr: 1.0e-3  # the paper's 1e-4 in-domain and 8e-4 out-of-domain remove little flicker
  phase2_schedule: cosine  # the paper's constant rate gives nearly the same result
# inversion=pti and inversion=paper use these values instead of the paper's, which need a GPU and further downloads.
inversion:
  encoder: encoder  # our small encoder stands in for e4e and ReStyle
  pivotal_steps: ${oc.select:budget.inversion.mobile_pivotal_steps,320}
  pivotal_lr: 2.0e-3
