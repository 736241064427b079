"""Composed configurations as values."""

from tiny import hydra_config

from tempcons.base.settings.migration import renew
from tempcons.base.settings.origin import Origin
from tempcons.run.config import Config, parse


def parsed(*overrides: str) -> Config:
    """What ``train.py`` would run with, of these overrides."""
    return parse(hydra_config(renewed := renew(overrides)), Origin.of_overrides(renewed))
