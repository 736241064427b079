# MobileStyleGAN, a student of the paper's generator that reads the same codes: photographs on any machine. make setup
# fetches it. For research, not for commercial use (README.md).
name: mobile
generator: mobilestylegan-ffhq
size: null  # px: 256, 512 or 1024; null: 256 on a CPU, 512 on a GPU
flow: {_target_: tempcons.networks.weights.flow.pretrained_raft, weights: flow, size: null, updates: 2}
measuring_flow: {_target_: tempcons.networks.flow.DISFlow}  # of the target and the tables
second_flow: null  # {_target_: tempcons.networks.flow.FarnebackFlow} measures along a second flow too
# What recipe=paper takes in place of the paper's values (docs/method.md says why); null: the paper's.
calibration:
  lambda_photo: 10.0  # frames of this inversion differ so little that L_r would outweigh L_photo
  lambda_eps: 1.0  # more paints a grain on flat areas, which this flow can hold on to
  lambda_m: 0.5  # more takes the edit back
  last_layer: 6  # 32 px; finer layers lower L_photo by blurring
  phase2_lr: 1.0e-3
  phase2_schedule: cosine
