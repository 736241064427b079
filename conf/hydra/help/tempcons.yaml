app_name: tempcons
header: |
  tempcons: edit a video of a face so that the edit does not flicker.
footer: |
  Any setting can be overridden: ${program:} edit=surprised alpha=0.08 phase2.epochs=3
  Sweeps: ${program:} -m lambda_r=50,200 alpha=0.04,0.12
  All settings with their values: ${program:} --cfg job

  Other commands, each with its own --help:
  ${program:} apply beard talk.mp4              a ready-made filter, or a run's, on videos and photos
  ${program:} frame talk.mp4                    a good frame to paint on
  ${program:} paint talk.mp4 painted.png        what you painted on it, in the whole video
  ${program:} steady original.mp4 edited.mp4    take the flicker out of a video that another tool edited
  ${program:} compare source.mp4 a.mp4 b.mp4    score the videos of any tools on the face
  ${program:} metrics result.mp4                E_warp, LPIPS and sharpness of any videos
  ${program:} app                               the page in your browser
  ${program:} sweep table FOLDER                status, tables and report of a sweep
  ${program:} weights list                      list, fetch and verify the networks
  ${program:} doctor                            try each stage on this machine, for a bug report
template: |
  ${hydra.help.header}
  == phases (phase=...) ==
  direct     the edit frame by frame, nothing more
  latent     phase 1: an MLP refines the W+ codes
  generator  phase 2 alone: the generator is tuned
  both       phase 1, then phase 2
  full       both, then the face pasted back into the full frames, with the source's sound

  == edits (edit=...) ==
  ${edits:}

  == choices (group=option): edits, families, clips, recipes, ... ==
  $APP_CONFIG_GROUPS

  ${hydra.help.footer}
