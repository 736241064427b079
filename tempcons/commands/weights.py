"""Manage the pretrained weights on this machine."""

import argparse
import sys
from collections.abc import Sequence
from pathlib import Path

from tempcons.base.settings.argument import setting_name
from tempcons.base.settings.cli import compose_overrides, report_errors
from tempcons.base.settings.hydra_internals import expand_jobs
from tempcons.base.settings.origin import Origin
from tempcons.commands import log_to_terminal
from tempcons.errors import WeightsError
from tempcons.networks.weights import registry
from tempcons.networks.weights.fetch import fetch
from tempcons.run.arguments import expand_arguments


def list_weights() -> None:
    """Print all downloadable weights, and mark those that are installed."""
    print(f"weights in {registry.weights_folder()}")
    for item in registry.entries().values():
        print(f"{'*' if item.path.is_file() else ' '} {item.name:30} {item.what} ({item.licence})")
    print("* is installed; fetch NAME downloads the others")


def verify_weights(names: Sequence[str]) -> int:
    """Verify the named files, or all installed ones, and return the number of failures."""
    failures = 0
    for name in names or [name for name, item in registry.entries().items() if item.path.is_file()]:
        try:
            path = registry.require_file(name)
            print(f"{name}: OK, SHA-256 {registry.verify(registry.entry(name), path)}")
        except WeightsError as error:
            failures += 1
            print(f"{name}: {error}", file=sys.stderr)
    return failures


def inspect_file(path: Path) -> None:
    """Print which network a weights file contains, and its size."""
    from tempcons.networks.weights.load import inspect

    checkpoint = inspect(path)
    size = f" for {checkpoint.resolution} px" if checkpoint.resolution else ""
    count = sum(tensor.numel() for tensor in checkpoint.state.values())
    print(f"{path}: {checkpoint.kind}{size}, {len(checkpoint.state)} tensors, {count:,} numbers")


def needed_weights(settings: Sequence[str]) -> list[str]:
    """Return the weights of a run, or of all jobs in an experiment's grid. Jobs that a sweep skips are left out."""
    from tempcons.run.config import parse  # slow to import
    from tempcons.run.sweep.grid import experiment_grid

    overrides = expand_arguments(settings)  # only once, as it prints how it has read a text

    def weights_of(job: Sequence[str]) -> list[str]:
        arguments = [*job, *overrides]
        return parse(compose_overrides(arguments), Origin.of_overrides(arguments)).official_weights()

    grid = experiment_grid(compose_overrides(overrides, with_hydra=True))
    fixed = {"clip.path", "seed", *map(setting_name, overrides)}  # the first two need no weights
    grid = [argument for argument in grid if setting_name(argument) not in fixed]
    if not grid:
        return weights_of([])
    names = []
    for job in expand_jobs(grid):
        needed = weights_of(job)
        if reason := "; ".join(filter(None, map(registry.why_unavailable, needed))):
            print(f"left out {' '.join(job)}: {reason}", file=sys.stderr)
        else:
            names += needed
    return names


def main(arguments: Sequence[str] | None = None) -> None:
    """Parse the arguments and run the subcommand."""
    parser = argparse.ArgumentParser(prog="tempcons weights", description=__doc__)
    commands = parser.add_subparsers(dest="command", required=True)
    commands.add_parser("list", help="list downloadable and installed weights")
    fetch_parser = commands.add_parser("fetch", help="download, verify and install weights")
    fetch_parser.add_argument("names", nargs="*", metavar="NAME", help="NAME=PATH installs a local file")
    settings = fetch_parser.add_argument("--for", nargs="+", default=[], dest="settings", metavar="SETTING")
    settings.help = "fetch all weights that a run or an experiment needs, such as family=ffhq edit=eyeglasses"
    commands.add_parser("verify", help="verify installed weights").add_argument("names", nargs="*")
    commands.add_parser("inspect", help="show which network a file contains").add_argument("file", type=Path)
    options = parser.parse_args(arguments)
    if options.command == "fetch" and not options.names + options.settings:
        fetch_parser.error("give names, or --for and settings")
    log_to_terminal()
    with report_errors():
        if options.command == "list":
            list_weights()
        elif options.command == "fetch":
            fetch([*options.names, *(needed_weights(options.settings) if options.settings else [])])
        elif options.command == "verify":
            sys.exit(min(1, verify_weights(options.names)))
        else:
            inspect_file(options.file)
