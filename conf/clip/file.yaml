# A video, an animation, a photo or a folder of frames: clip=file clip.path=talk.mp4
path: ???
start: 0  # a frame id, or a time such as 2s, 1:05 or 1:02:03
end: null  # likewise, the first frame that is left out
num_frames: null  # all
stride: 1
reader: auto
fps: null  # of a folder of images
