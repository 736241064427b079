# @package _global_
# The paper's networks, on twenty clips of RAVDESS (CC BY-NC-SA 4.0). conf/clip/ravdess.yaml says where to get them.
# The paper doesn't name its twenty random clips. Ours show the actors 1 to 20, and cover all emotions, intensities,
# statements and repetitions. Name this file after another experiment:
#   python train.py -m 'experiment=[table2,ravdess]'
#   tempcons sweep paper outputs/sweeps/ravdess --table 2
defaults:
  - override /family: ffhq
  - override /clip: ravdess
  - override /compare: null
clip:
  path: data/ravdess/Actor_01/01-01-01-01-01-01-01.mp4
sweep:
  name: ravdess
hydra:
  sweeper:
    params:
      clip.path: >-
        data/ravdess/Actor_01/01-01-01-01-01-01-01.mp4,
        data/ravdess/Actor_02/01-01-02-01-01-01-02.mp4,
        data/ravdess/Actor_03/01-01-03-02-01-02-03.mp4,
        data/ravdess/Actor_04/01-01-04-01-01-02-04.mp4,
        data/ravdess/Actor_05/01-01-05-02-01-01-05.mp4,
        data/ravdess/Actor_06/01-01-06-01-01-01-06.mp4,
        data/ravdess/Actor_07/01-01-07-02-01-02-07.mp4,
        data/ravdess/Actor_08/01-01-08-01-01-02-08.mp4,
        data/ravdess/Actor_09/01-01-01-01-02-01-09.mp4,
        data/ravdess/Actor_10/01-01-02-01-02-01-10.mp4,
        data/ravdess/Actor_11/01-01-03-02-02-02-11.mp4,
        data/ravdess/Actor_12/01-01-04-01-02-02-12.mp4,
        data/ravdess/Actor_13/01-01-05-02-02-01-13.mp4,
        data/ravdess/Actor_14/01-01-06-01-02-01-14.mp4,
        data/ravdess/Actor_15/01-01-07-02-02-02-15.mp4,
        data/ravdess/Actor_16/01-01-08-01-02-02-16.mp4,
        data/ravdess/Actor_17/01-01-01-01-01-01-17.mp4,
        data/ravdess/Actor_18/01-01-02-01-01-01-18.mp4,
        data/ravdess/Actor_19/01-01-03-02-01-02-19.mp4,
        data/ravdess/Actor_20/01-01-04-01-01-02-20.mp4
