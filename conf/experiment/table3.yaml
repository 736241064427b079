# @package _global_
# The paper's Table 3. It shows what each phase does, for one in-domain and one out-of-domain edit.
#   python train.py -m experiment=table3
#   tempcons sweep paper outputs/sweeps/table3 --table 3
# Add recipe=tempcons sweep.name=table3_ours for our recipe. To use the paper's clips and networks:
#   python train.py -m 'experiment=[table3,ravdess]'
defaults:
  - override /inversion: paper
  - override /recipe: paper
family:
  second_flow: {_target_: tempcons.networks.flow.FarnebackFlow}
metrics:
  controls: true
sweep:
  name: table3
hydra:
  sweeper:
    params:
      edit: surprised,nada_sketch
      phase: direct,latent,generator,both
