# offline needs no account and no network; logger.wandb=online uploads the logs, logger.wandb=disabled turns W&B off
wandb: offline
project: tempcons
group: null
tags: []
