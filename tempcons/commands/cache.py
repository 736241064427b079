"""Show the size of the cache of finished stages, and remove those that haven't been used for some days.

  tempcons cache
  tempcons cache /shared/cache --prune 30

A run computes a removed stage again when it needs it. Results, and the stages of a running job, are never removed.
"""

import time
from collections import Counter
from collections.abc import Mapping, Sequence
from pathlib import Path

from tempcons.base.cache.usage import list_stages, remove_unused, size_in_bytes, starts_of_runs
from tempcons.commands import new_parser
from tempcons.errors import InputError, check_number

DEFAULT_FOLDER = Path(".cache/tempcons")  # that of output.cache
SECONDS_PER_DAY = 86400


def main(arguments: Sequence[str]) -> None:
    """Run the command.

    Raises:
        TempconsError: the folder doesn't exist, or the number of days is negative.
    """
    parser = new_parser("cache", __doc__)
    parser.add_argument("folder", nargs="?", type=Path, default=DEFAULT_FOLDER, help="output.cache (%(default)s)")
    parser.add_argument("--prune", type=float, metavar="DAYS", help="remove the stages that were unused for this long")
    options = parser.parse_args(arguments)
    check_number("--prune", options.prune, 0)
    if not options.folder.is_dir():
        raise InputError("cache", f"{options.folder} is not a folder", "give the folder that output.cache names")
    sizes = {stage: size_in_bytes(stage) for stage in list_stages(options.folder)}
    if options.prune is not None:
        before = time.time() - options.prune * SECONDS_PER_DAY
        removed = [stage for stage in sizes if remove_unused(stage, before)]
        freed = sum(sizes.pop(stage) for stage in removed)
        print(f"removed {len(removed)} of {len(removed) + len(sizes)} stages ({freed / 1e6:.1f} MB)")
        if starts_of_runs(options.folder):
            print("a run is using this cache, so the stages that were used since its start are kept")
    print_sizes(sizes)


def print_sizes(sizes: Mapping[Path, int]) -> None:
    """Print a row for each kind of stage, the largest first, given the bytes in each stage's folder."""
    counts = Counter(stage.parent.name for stage in sizes)
    totals = Counter[str]()
    for stage, size in sizes.items():
        totals[stage.parent.name] += size
    print(f"{'stage':20} {'results':>8} {'MB':>10}")
    for name, size in totals.most_common():
        print(f"{name:20} {counts[name]:8} {size / 1e6:10.1f}")
    print(f"{'total':20} {counts.total():8} {totals.total() / 1e6:10.1f}")
