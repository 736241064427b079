# A whole video file or folder of images: clip=file clip.path=talk.mp4
path: ???
start: 0  # a frame id, or a time such as 2s or 1:05
end: null  # likewise, the first frame that is left out
num_frames: null  # all
stride: 1
reader: auto
fps: null  # of a folder of images
