"""Hydra's argument parser on Python 3.14, whose argparse rejects the lazy help text of ``--shell-completion``."""

import argparse
from importlib import import_module

from hydra._internal.utils import get_args_parser


def parser_without_help_check() -> argparse.ArgumentParser:
    """Build Hydra's parser with argparse's help validation disabled. Hydra formats its help itself."""
    argparse.ArgumentParser._check_help = lambda parser, action: None  # type: ignore[attr-defined]
    try:
        return get_args_parser()
    finally:
        del argparse.ArgumentParser._check_help  # type: ignore[attr-defined]  # restores the inherited method


def patch_hydra_parser() -> None:
    """Make ``hydra.main`` and Hydra's help use :func:`parser_without_help_check`."""
    for module in ("hydra.main", "hydra._internal.utils"):
        import_module(module).get_args_parser = parser_without_help_check  # type: ignore[attr-defined]
