"""Composed configurations as values."""

from tempcons.base.settings.hydra_internals import compose_privately
from tempcons.base.settings.origin import Origin
from tempcons.run.config import Config, parse


def parsed(*overrides: str) -> Config:
    """What ``train.py`` would run with, of these overrides."""
    return parse(compose_privately("config", overrides), Origin.of_overrides(overrides))
