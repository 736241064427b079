# A man, neutral and then smiling: 72 frames of 640 x 360 at 30 fps, with sound. `make setup` extracts it from the wheel
# of py-feat (MIT licence). clip.path=talk.mp4 selects another clip.
defaults: [file]
path: demo
