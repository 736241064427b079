"""Subcommands: ``tempcons NAME ARGUMENTS`` calls ``main(arguments)`` of the module ``NAME`` in this package."""

import gc
import pkgutil
from collections.abc import Sequence
from importlib import import_module


def names() -> list[str]:
    """List the subcommands without importing them, which is slow for some."""
    return [module.name for module in pkgutil.iter_modules(__path__)]


def run(name: str, arguments: Sequence[str]) -> None:
    """Run a subcommand.

    Raises:
        TempconsError: invalid input or settings.
    """
    gc.disable()  # imports make many objects and no garbage
    try:
        command = import_module(f"{__name__}.{name}")
    finally:
        gc.freeze()  # so later collections needn't visit them either
        gc.enable()
    command.main(arguments)
