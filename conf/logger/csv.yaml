# Write the curves and the final metrics to csv/metrics.csv in the run's folder. To keep W&B too: "logger=[wandb,csv]"
csv:
  _target_: pytorch_lightning.loggers.CSVLogger
  save_dir: null  # the run's folder
  name: csv
  version: ""
