"""Composed configurations as values."""

from tiny import hydra_config

from tempcons.config import Config, parse


def parsed(*overrides: str) -> Config:
    """What ``train.py`` would run with, of these overrides."""
    return parse(hydra_config(list(overrides)))
