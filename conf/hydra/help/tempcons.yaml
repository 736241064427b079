app_name: tempcons
header: |
  tempcons: edit a face in a video so that the edit does not flicker.

  ${program:} clip.path=talk.mp4 edit=beard     edit a video or photo; the result is in outputs/latest

  == other commands, each with its own --help ==
  ${program:} train edit=beard                  run an edit; the word train is optional
  ${program:} repeat outputs/latest seed=1      repeat a run or a sweep from its folder, with changes
  ${program:} apply beard talk.mp4              apply a ready-made or saved filter to videos and photos
  ${program:} frame talk.mp4                    write a frame to paint on
  ${program:} paint talk.mp4 painted.png        apply a painted frame to the whole video
  ${program:} steady original.mp4 edited.mp4    remove the flicker from another tool's edit
  ${program:} compare source.mp4 a.mp4 b.mp4    score several edits of one video, measured on the face
  ${program:} figure source.mp4 a.mp4 b.mp4     write a grid of videos by frames, with x-t slices
  ${program:} metrics result.mp4                measure E_warp, LPIPS and sharpness of any video
  ${program:} app                               edit in your browser
  ${program:} sweep table FOLDER                show a sweep's status, tables or report
  ${program:} weights list                      list, download or verify the networks
  ${program:} cache                             show the size of the cache, or remove old stages
  ${program:} doctor                            test each stage on this machine, for a bug report
footer: |
  Override any setting: ${program:} edit=surprised alpha=0.08 phase2.epochs=3
  Run a sweep: ${program:} -m lambda_r=50,200 alpha=0.04,0.12
  On a folder of clips: ${program:} -m clip.path=clips lambda_r=50,200
  Print all settings with their values: ${program:} --cfg job
  docs/reference.md explains each of them.
template: |
  ${hydra.help.header}
  == phases (phase=...) ==
  direct     only the frame-by-frame edit
  latent     phase 1: an MLP refines the W+ codes
  generator  phase 2 alone: the generator is tuned
  both       phase 1, then phase 2
  full       both phases, then the edit is composited into the source video (default)

  == edits (edit=...) ==
  ${edits:}

  == groups and their options (group=option) ==
  $APP_CONFIG_GROUPS

  ${hydra.help.footer}
