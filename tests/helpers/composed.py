"""Composed configurations as values."""

from tiny import hydra_config

from tempcons.base.settings.migration import renew
from tempcons.run.config import Config, parse


def parsed(*overrides: str) -> Config:
    """What ``train.py`` would run with, of these overrides."""
    return parse(hydra_config(renew(overrides)))
