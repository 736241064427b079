"""Subcommands: ``tempcons NAME ARGUMENTS`` calls ``main(arguments)`` of the module ``NAME`` in this package."""

import pkgutil
from collections.abc import Sequence
from importlib import import_module


def names() -> list[str]:
    """All subcommands; none is imported, as some take seconds for that."""
    return [module.name for module in pkgutil.iter_modules(__path__)]


def run(name: str, arguments: Sequence[str]) -> None:
    """Run a subcommand.

    Raises:
        TempconsError: something the user can fix.
    """
    import_module(f"{__name__}.{name}").main(arguments)
