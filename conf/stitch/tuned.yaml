# Phase 3 of the paper (Section 3.4), for in-domain edits only. The generator is tuned on a few frames at a time, until
# the border of the face matches the source. Then the face is pasted with a feathered border.
defaults: [feather]
region: face
feather: 0.05
tuning:
  steps: 100             # on the first frames of a scene; Tzaban et al. 2022
  steps_after: 30        # on later batches, which are warm-started; from the paper's released code
  batch: 4
  lr: 3.0e-4             # Tzaban et al. 2022
  lambda_border: 1.0     # Tzaban et al. 2022
  lambda_content: 0.01   # Tzaban et al. 2022
  reach: 0.05            # how far the border extends beyond the face: 50 of 1024 px, as in Tzaban et al. 2022
  edge: 0.05             # the border's width where the face touches the crop's edge, as a fraction of the crop's side
  stop_levels: 1.0       # stop when the border's RMS error falls to this intensity (0 to 255)
  warm_start: true       # start from the generator of the previous batch
