# A video, an animation, a photo or a folder of frames: clip=file clip.path=talk.mp4
path: ???
start: 0  # a frame id, or a time such as 2s, 1:05 or 1:02:03
end: null  # the first frame that is excluded, in the same format
num_frames: null  # null reads all frames
stride: 1
reader: auto
fps: null  # frame rate of a folder of images
