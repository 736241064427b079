"""The classes that the bundled settings name. Repeating a run that names any other needs the user's consent."""

from tempcons.base.settings.migration import OUR_TARGETS
from tempcons.base.settings.old_names import TARGETS
from tempcons.networks.training.logger_settings import WANDB_LOGGER

ALLOW_FLAG = "--allow-code"
BUNDLED = {
    *OUR_TARGETS,
    *TARGETS,
    *(f"tempcons.{name}" for name in ("DISFlow", "FarnebackFlow", "pretrained_raft")),
    WANDB_LOGGER,
    "pytorch_lightning.loggers.CSVLogger",
    "pytorch_lightning.loggers.TensorBoardLogger",
    "tempcons.base.runtime.stage_log.TerminalHandler",
    "tempcons.run.folder_callback.FolderCallback",  # stored runs name it; repeating them never calls it
    "tempcons.run.sweep.callback.SweepCallback",
    "optuna.samplers.NSGAIISampler",
    "logging.FileHandler",
    "logging.StreamHandler",
}
