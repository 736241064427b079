# MobileStyleGAN, a student of the paper's generator that reads the same codes: photographs on any machine. make setup
# fetches it. For research, not for commercial use (docs/generator.md).
name: mobile
generator: mobilestylegan-ffhq
size: null  # px: 256, 512 or 1024; null: 256 on a CPU, 512 on a GPU
flow: {kind: raft_small, weights: flow, size: null, updates: 2}
measuring_flow: {kind: dis}  # of the target and the tables
second_flow: null  # {kind: farneback} measures along a second flow too
