"""The classes that the bundled settings name. Repeating a run that names any other needs the user's consent."""

from tempcons.networks.training.logger_settings import WANDB_LOGGER

ALLOW_FLAG = "--allow-code"
EDITORS = {
    "checkpoint": "tempcons.editing.editors.AdaptedGenerator",
    "direction": "tempcons.editing.editors.Direction",
    "ganspace": "tempcons.editing.editors.GANSpace",
    "generator": "tempcons.editing.editors.Style",
    "generator_examples": "tempcons.studio.example_styles.editor.ExampleStyle",
    "generator_text": "tempcons.editing.editors.TextStyle",
    "mapper": "tempcons.editing.editors.Mapper",
    "mapper_text": "tempcons.editing.editors.TextMapper",
    "sefa": "tempcons.editing.editors.SeFa",
    "style": "tempcons.editing.editors.StyleSpaceDirection",
    "style_text": "tempcons.editing.editors.GlobalDirection",
    "transformer": "tempcons.editing.editors.LatentTransformer",
    "words": "tempcons.studio.prompts.editor.Prompt",
}
INVERSIONS = {
    name: f"tempcons.editing.inversion.methods.{target}"
    for name, target in {"encoder": "Encoder", "joint": "Joint", "optimization": "Projection", "pti": "PTI"}.items()
}
FLOWS = {
    "dis": "tempcons.networks.flow.DISFlow",
    "farneback": "tempcons.networks.flow.FarnebackFlow",
    **dict.fromkeys(("raft_small", "raft_large"), "tempcons.networks.weights.flow.pretrained_raft"),
}
BUNDLED = {
    *EDITORS.values(),
    *INVERSIONS.values(),
    *FLOWS.values(),
    *(f"tempcons.{name}" for name in ("DISFlow", "FarnebackFlow", "pretrained_raft")),
    WANDB_LOGGER,
    "pytorch_lightning.loggers.CSVLogger",
    "pytorch_lightning.loggers.TensorBoardLogger",
    "tempcons.base.runtime.stage_log.TerminalHandler",
    "tempcons.run.sweep.callback.SweepCallback",
    "optuna.samplers.NSGAIISampler",
    "logging.FileHandler",
    "logging.StreamHandler",
}
