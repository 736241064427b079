"""Composed configurations as values."""

from tiny import hydra_config

from tempcons.config import Config, parse
from tempcons.settings.migration import renew


def parsed(*overrides: str) -> Config:
    """What ``train.py`` would run with, of these overrides."""
    return parse(hydra_config(renew(overrides)))
