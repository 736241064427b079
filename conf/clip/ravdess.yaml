# RAVDESS, the clips that the paper evaluates on (Section 4.1): 1280 x 720, 30 fps, 3 to 5 s.
# Download Video_Speech_Actor_NN.zip from the address below, and unpack it into data/ravdess. Then select a clip:
#   clip=ravdess clip.path=data/ravdess/Actor_NN/FILE.mp4
defaults: [file]
licence: RAVDESS (Livingstone and Russo 2018), CC BY-NC-SA 4.0, https://zenodo.org/records/1188976
