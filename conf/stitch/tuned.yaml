# Phase 3 (paper, Section 3.4): the generator is tuned, a few frames at a time, until the border of the face
# matches the source; in-domain only. Then the face is pasted with a feathered border.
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
  reach: 0.05            # 50 of 1024 px, Tzaban et al. 2022
  edge: 0.05
  stop_levels: 1.0
  warm_start: true
