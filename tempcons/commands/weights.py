"""``tempcons weights list|fetch|verify|inspect``: published weights on this machine."""

import argparse
import logging
import sys
from collections.abc import Sequence
from pathlib import Path

from tempcons.api import compose
from tempcons.errors import WeightsError
from tempcons.settings.cli import report_errors
from tempcons.settings.old_names import renew
from tempcons.weights import registry
from tempcons.weights.fetch import fetch


def list_weights() -> None:
    """Print all downloads, and which of them are here."""
    print(f"weights in {registry.weights_folder()}")
    for item in registry.entries().values():
        print(f"{'*' if item.path.is_file() else ' '} {item.name:30} {item.what} ({item.licence})")
    print("* is here; fetch NAME brings the others")


def verify_weights(names: Sequence[str]) -> int:
    """Check the named files, or all that are here; returns how many are wrong."""
    wrong = 0
    for name in names or [name for name, item in registry.entries().items() if item.path.is_file()]:
        try:
            path = registry.require([name])[name]
            print(f"{name}: right, SHA-256 {registry.verify(registry.entry(name), path)}")
        except WeightsError as error:
            wrong += 1
            print(f"{name}: {error}", file=sys.stderr)
    return wrong


def inspect_file(path: Path) -> None:
    """Print what a file holds."""
    from tempcons.weights.load import inspect

    found = inspect(path)
    size = f" for {found.resolution} px" if found.resolution else ""
    numbers = sum(tensor.numel() for tensor in found.state.values())
    print(f"{path}: {found.kind}{size}, {len(found.state)} tensors, {numbers:,} numbers")


def main(arguments: Sequence[str] | None = None) -> None:
    """Run one command."""
    parser = argparse.ArgumentParser(prog="tempcons weights", description=__doc__)
    commands = parser.add_subparsers(dest="command", required=True)
    commands.add_parser("list", help="all downloads, and which are here")
    fetching = commands.add_parser("fetch", help="download, check, and put in place")
    fetching.add_argument("names", nargs="*", metavar="NAME", help="NAME=PATH takes a file of this machine")
    settings = fetching.add_argument("--for", nargs="+", default=[], dest="settings", metavar="SETTING")
    settings.help = "all that train.py needs with these settings, such as family=ffhq edit=eyeglasses"
    commands.add_parser("verify", help="check files that are here").add_argument("names", nargs="*")
    commands.add_parser("inspect", help="what a file holds").add_argument("file", type=Path)
    given = parser.parse_args(arguments)
    if given.command == "fetch" and not given.names + given.settings:
        fetching.error("give names, or --for and settings")
    logging.basicConfig(level=logging.INFO, format="%(message)s")
    with report_errors():
        if given.command == "list":
            list_weights()
        elif given.command == "fetch":
            fetch([*renew(given.names), *(compose(*given.settings).official_weights() if given.settings else [])])
        elif given.command == "verify":
            sys.exit(min(1, verify_weights(given.names)))
        else:
            inspect_file(given.file)
