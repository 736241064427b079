"""Run a command on a small disk that fills up meanwhile: ``python filling_disk.py FOLDER FUNCTIONS ARGUMENTS...``.

FOLDER has a ``disk`` and what the command reads. The command runs once for each of the comma-separated FUNCTIONS, and
the disk is filled just before that function is called. Then the space is freed, and the command runs again.
"""

import json
import os
import shutil
import sys
from contextlib import nullcontext, redirect_stderr, suppress
from io import StringIO
from pathlib import Path
from pkgutil import resolve_name
from unittest.mock import patch

import pytest
from command_line import exit_code, own_logging
from shared_settings import share_composition

from tempcons.__main__ import main


def run(arguments: list[str]) -> None:
    with own_logging(), patch("sys.argv", ["tempcons", *arguments]):
        main()


def run_on_filling_disk(disk: Path, target: str, arguments: list[str]) -> dict:
    function = resolve_name(target)
    ballast = disk / "ballast"

    def fill_then_call(*args, **kwargs):
        with suppress(OSError), ballast.open("ab", buffering=0) as file:
            while True:
                file.write(bytes(1 << 20))
        return function(*args, **kwargs)

    arguments = [*arguments, f"output.root={disk}/outputs", f"output.cache={disk}/cache"]
    with patch(target, fill_then_call), redirect_stderr(StringIO()) as errors:
        code = exit_code(run, arguments)
    files = [path.name for path in disk.glob("outputs/*/*/*") if path.is_file()]
    ballast.unlink()
    result = {"code": code, "err": errors.getvalue(), "files": files, "code_with_space": exit_code(run, arguments)}
    # All of a run's functions but the first come after its stages, so these needn't be computed again.
    for name in ("outputs", "cache") if arguments[0] == "steady" else ("outputs",):
        shutil.rmtree(disk / name)
    return result


if __name__ == "__main__":
    folder, targets, *arguments = sys.argv[1:]
    os.chdir(folder)
    share_composition(pytest.MonkeyPatch())
    # The weights import PyTorch, which takes longer than all runs of steady.
    weights = nullcontext if arguments[0] == "steady" else resolve_name("tiny_assets.random_weights")
    with weights(Path(folder, "weights")):
        results = {name: run_on_filling_disk(Path(folder, "disk"), name, arguments) for name in targets.split(",")}
    Path("results.json").write_text(json.dumps(results), encoding="utf-8")
