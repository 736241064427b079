# Clips of RAVDESS, which the paper evaluates on (Section 4.1): 1280 x 720, 30 fps, 3 to 5 s. Download them yourself:
# unpack Video_Speech_Actor_NN.zip from the address below into data/ravdess, so that data/ravdess/Actor_NN/01-01-...mp4
# exists, and select a clip with clip=ravdess clip.path=...
defaults: [file]
licence: RAVDESS (Livingstone and Russo 2018), CC BY-NC-SA 4.0, https://zenodo.org/records/1188976
