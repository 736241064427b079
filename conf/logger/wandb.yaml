# Log to W&B. The default mode, offline, needs no account and no network.
# logger.wandb=online uploads the logs, and logger.wandb=disabled turns W&B off.
_target_: tempcons.networks.training.wandb_logger.WandbRunLogger
wandb: ${oc.env:WANDB_MODE,offline}
project: ${oc.env:WANDB_PROJECT,tempcons}
entity: ${oc.env:WANDB_ENTITY,null}
group: ${oc.env:WANDB_RUN_GROUP,null}  # null: in a sweep, its folder's name
name: ${oc.env:WANDB_NAME,null}  # null: in a sweep, the swept settings; otherwise the folder's name
tags: []
