"""Subcommands: ``tempcons NAME ARGUMENTS`` calls ``main(arguments)`` of the module ``NAME`` in this package."""

import atexit
import gc
import pkgutil
import sys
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
    atexit.register(_prepare_shutdown)
    gc.disable()  # imports make many objects and no garbage
    try:
        command = import_module(f"{__name__}.{name}")
    finally:
        gc.freeze()  # so later collections needn't visit them either
        gc.enable()
    command.main(arguments)


def _prepare_shutdown() -> None:
    """Spare short commands the last garbage collection. PyTorch's extensions would report that as a leak."""
    if "torch" in sys.modules:
        gc.unfreeze()
    else:
        gc.freeze()
