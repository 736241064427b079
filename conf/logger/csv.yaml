# The curves and the final metrics in csv/metrics.csv of the run's folder. With W&B too: "logger=[wandb,csv]"
csv:
  _target_: pytorch_lightning.loggers.CSVLogger
  save_dir: null  # the run's folder
  name: csv
  version: ""
