# A man who begins to smile: 72 frames of 640 x 360 at 30 fps, with sound. Choose another clip with clip.path=talk.mp4.
# `make setup` extracts this one from the wheel of py-feat (MIT licence).
defaults: [file]
path: demo
