# The curves and the final metrics in tensorboard/ of the run's folder: tensorboard --logdir outputs
tensorboard:
  _target_: pytorch_lightning.loggers.TensorBoardLogger
  save_dir: null  # the run's folder
  name: tensorboard
  version: ""
  default_hp_metric: false
