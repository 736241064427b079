# Another tool's result for the same clip, as a video or a folder of frames. It must be aligned like the direct edit.
#   python train.py baselines=[folder] baselines.folder=PATH
# Add further results with +baselines.NAME=PATH.
folder: ???
