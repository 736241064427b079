"""Where config files and users' modules are: ``conf/``, and the folders that a user adds to Hydra's search path."""

import importlib
import re
import sys
from collections.abc import Iterable, Sequence
from importlib.util import find_spec
from itertools import pairwise
from pathlib import Path

import yaml

from tempcons.base.settings.argument import key_value_pairs

# conf/ is inside an installed package, and next to the package in a checkout.
PACKAGE = Path(__file__).parents[2]
CONF = next(parent / "conf" for parent in (PACKAGE, PACKAGE.parent) if (parent / "conf").is_dir())
DIRECTORY_FLAGS = ("--config-dir", "-cd")


def folder_of(source: str) -> Path | None:
    """Return the folder of an entry of Hydra's search path: a path, ``file://PATH`` or ``pkg://PACKAGE``."""
    scheme, _, path = source.rpartition("://")
    if scheme != "pkg":
        return Path(path).expanduser().resolve()
    package, *subfolders = re.split("[./]", path)
    spec = find_spec(package)
    locations = spec and spec.submodule_search_locations
    return Path(next(iter(locations)), *subfolders) if locations else None


def folders_in(arguments: Sequence[str]) -> tuple[Path, ...]:
    """Return the folders that ``--config-dir`` and ``hydra.searchpath`` name on a command line."""
    sources = [value for flag, value in pairwise(arguments) if flag in DIRECTORY_FLAGS]
    for name, value in key_value_pairs(arguments):
        if name in DIRECTORY_FLAGS:
            sources.append(value)
        elif name.lstrip("+") == "hydra.searchpath":
            try:
                sources += map(str, yaml.safe_load(value))
            except yaml.YAMLError, TypeError:  # Hydra reports it
                continue
    return tuple(filter(None, map(folder_of, sources)))


def make_importable(targets: Iterable[str], folders: Sequence[Path]) -> None:
    """Let Python find the modules of these dotted names without installing them. Nothing is imported.

    A module that isn't installed is looked for in each config folder, next to it, and in the working directory. Only a
    folder that has such a module is added to ``sys.path``, at its end.
    """
    for package in {target.partition(".")[0] for target in targets} - sys.modules.keys():
        if not package.isidentifier() or find_spec(package):
            continue
        for folder in (*folders, *(folder.parent for folder in folders), Path.cwd()):
            if (folder / f"{package}.py").is_file() or (folder / package).is_dir():
                if str(folder) not in sys.path:
                    sys.path += [str(folder)]
                importlib.invalidate_caches()
                break
