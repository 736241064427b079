# @package _global_
# The paper's Table 3, what each phase does, for an edit of the codes and an edit of the generator:
#   python train.py -m experiment=table3
#   tempcons sweep paper outputs/sweeps/table3 --table 3
# With the paper's own recipe: recipe=paper sweep.name=table3_paper. On the paper's clips, with its networks:
#   python train.py -m 'experiment=[table3,ravdess]'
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
