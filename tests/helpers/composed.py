"""Composed configurations as values."""

from tempcons.base.settings.hydra_internals import compose_privately
from tempcons.base.settings.migration import renew
from tempcons.base.settings.origin import Origin
from tempcons.run.config import Config, parse


def parsed(*overrides: str) -> Config:
    """What ``train.py`` would run with, of these overrides."""
    renewed = renew(overrides)
    return parse(compose_privately("config", renewed), Origin.of_overrides(renewed))
