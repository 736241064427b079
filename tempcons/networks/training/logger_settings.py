"""The settings ``logger``. This module can be imported without Lightning."""

from dataclasses import dataclass, field
from typing import Any

from tempcons.base.settings.components import TARGET, Component, is_component
from tempcons.base.settings.typed import build_dataclass
from tempcons.errors import ConfigError

WANDB_LOGGER = "tempcons.networks.training.wandb_logger.WandbRunLogger"
CURVES_FILE = "curves.csv"  # a run writes this file into its folder, whatever its loggers
MODES = ("offline", "online", "disabled")
MODE_ALIASES = {"": "offline", "dryrun": "offline", "run": "online", "shared": "online"}  # other values of WANDB_MODE


@dataclass(frozen=True)
class WandbConfig:
    """W&B settings."""

    wandb: str = "disabled"  # "offline" (no account, no network), "online" or "disabled"
    project: str = "tempcons"
    group: str | None = None  # name of the sweep
    tags: list[str] = field(default_factory=list)
    entity: str | None = None  # user or team; None: the account's default
    name: str | None = None  # None: the name of the run's folder

    def __post_init__(self) -> None:
        if self.mode not in MODES:
            remedy = f"known: {', '.join(MODES)}; the default is WANDB_MODE"
            raise ConfigError("config", f"logger.wandb = {self.wandb!r}", remedy)

    @property
    def mode(self) -> str:
        """One of ``MODES``."""
        return MODE_ALIASES.get(self.wandb, self.wandb)


def parse_loggers(values: dict[str, Any]) -> list[Component]:
    """Return the loggers of the settings ``logger``: one for each entry that has a ``_target_``, and one for the rest.

    The rest are W&B's settings, unless they have another ``_target_``.

    Raises:
        ConfigError: invalid settings.
    """
    named = [Component.from_setting(value, f"logger.{name}") for name, value in values.items() if is_component(value)]
    rest = {name: value for name, value in values.items() if not is_component(value) and value is not None}
    if rest.setdefault(TARGET, WANDB_LOGGER) != WANDB_LOGGER:
        return [Component({name: value for name, value in rest.items() if name != "wandb"}, "logger"), *named]
    config = build_dataclass(WandbConfig, {name: value for name, value in rest.items() if name != TARGET}, "logger")
    return named if config.mode == "disabled" else [Component(rest, "logger"), *named]


def log_destinations(values: dict[str, Any]) -> set[str]:
    """Name the places that the settings ``logger`` log to. W&B online also writes the log that it writes offline."""
    destinations = set()
    for logger in parse_loggers(values):
        destinations.add(logger.target)
        mode = logger.values.get("wandb", "disabled")
        if MODE_ALIASES.get(mode, mode) == "online":
            destinations.add(f"W&B {logger.values.get('entity')}/{logger.values.get('project')}")
    return destinations
