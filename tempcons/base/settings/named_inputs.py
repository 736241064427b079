"""The files and folders that a run's settings name as its inputs."""

import os
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Any

from omegaconf.errors import OmegaConfBaseException

from tempcons.base.runtime.run_files import RESULT_FILE

NO_INPUTS = ("hydra", "output", "logger")
FOLDERS = ("path", "codes", "examples", "folder")  # in other settings, a word such as "phase1" isn't meant as a folder


def named_inputs(settings: Any, name: object = None) -> Iterator[Path]:
    """Yield the existing paths in nested settings, which may be plain values or not yet resolved."""
    if isinstance(settings, str | Path):
        for text in (str(settings), str(settings).rpartition(":")[0]):  # a part of a stack may end with its strength
            path = os.path.expanduser(text)  # unlike the methods of Path, these functions take any text
            if os.path.isfile(path) or (name in FOLDERS and os.path.isdir(path)):
                yield Path(path)
            if name == "codes" and os.path.isdir(path):  # the folder of a run stands for its result
                yield Path(path, RESULT_FILE)
    elif isinstance(settings, Mapping | Sequence):
        for key in settings if isinstance(settings, Mapping) else range(len(settings)):
            with suppress(OmegaConfBaseException):  # the run reports a value that is missing
                if name is not None or key not in NO_INPUTS:
                    yield from named_inputs(settings[key], key)
