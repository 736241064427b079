"""The command line: ``tempcons NAME ARGUMENTS`` calls ``main(arguments)`` of a module ``NAME`` in ``PACKAGES``."""

import argparse
import logging
import pkgutil

from tempcons.base.settings.folders import PACKAGE

PACKAGES = "tempcons.commands", "tempcons.studio.commands"


def names() -> dict[str, str]:
    """Return the module of each subcommand by its name, without importing it, which is slow for some."""
    folders = {package: str(PACKAGE.joinpath(*package.split(".")[1:])) for package in PACKAGES}
    return {m.name: f"{package}.{m.name}" for package in PACKAGES for m in pkgutil.iter_modules([folders[package]])}


def new_parser(name: str, description: str | None) -> argparse.ArgumentParser:
    """Create the parser of a subcommand. Its help keeps the line breaks of the description."""
    formatter = argparse.RawDescriptionHelpFormatter
    return argparse.ArgumentParser(f"tempcons {name}", description=description, formatter_class=formatter)


def log_to_terminal() -> None:
    """Print log messages as plain lines, in a command that doesn't use Hydra's logging."""
    logging.basicConfig(level=logging.INFO, format="%(message)s")
