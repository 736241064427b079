"""The command line: ``tempcons NAME ARGUMENTS`` calls ``main(arguments)`` of the module ``NAME`` in this folder.

It may import all other folders except ``compat``.
"""

import argparse
import logging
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


def new_parser(name: str, description: str | None) -> argparse.ArgumentParser:
    """Create the parser of a subcommand. Its help keeps the line breaks of the description."""
    formatter = argparse.RawDescriptionHelpFormatter
    return argparse.ArgumentParser(f"tempcons {name}", description=description, formatter_class=formatter)


def log_to_terminal() -> None:
    """Print log messages as plain lines, in a command that doesn't use Hydra's logging."""
    logging.basicConfig(level=logging.INFO, format="%(message)s")
