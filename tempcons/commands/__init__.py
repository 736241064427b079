"""The command line: ``tempcons NAME ARGUMENTS`` calls ``main(arguments)`` of the module ``NAME`` in this folder.

It may import all other folders except ``compat``.
"""

import pkgutil
from collections.abc import Sequence
from importlib import import_module

from tempcons.base.runtime.collector import uncollected_imports


def names() -> list[str]:
    """List the subcommands without importing them, which is slow for some."""
    return [module.name for module in pkgutil.iter_modules(__path__)]


def run(name: str, arguments: Sequence[str]) -> None:
    """Run a subcommand.

    Raises:
        TempconsError: invalid input or settings.
    """
    with uncollected_imports():
        command = import_module(f"{__name__}.{name}")
    command.main(arguments)
