"""Run every stage for one step on this machine, and print the details for a bug report.

  tempcons doctor
  tempcons doctor trainer.devices=2
  tempcons doctor family=ffhq trainer=24gb edit=angry

It takes the settings of a run, and edits four frames of the demo clip in a temporary folder. The exit code is 1 if a
stage fails.
"""

import json
import os
import shlex
import time
import traceback
from collections.abc import Iterator, Mapping, Sequence
from contextlib import redirect_stdout
from io import StringIO
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

from tempcons import api
from tempcons.base.runtime.machine import environment
from tempcons.commands import new_parser
from tempcons.errors import TempconsError

FRAMES = 4
VARIABLES = ("CUDA_VISIBLE_DEVICES", "TEMPCONS_GPUS", "OMP_NUM_THREADS", "SLURM_JOB_ID")
LENGTHS = ("steps", "steps_after", "epochs")  # settings that set the length of a fit


def main(arguments: Sequence[str]) -> None:
    """Run the command.

    Raises:
        TempconsError: invalid settings, or a stage failed.
    """
    parser = new_parser("doctor", __doc__)
    parser.add_argument("settings", nargs="*", metavar="SETTING", help="the same settings as for a run")
    overrides = parser.parse_args(arguments).settings
    start = time.perf_counter()
    settings = [f"clip.num_frames={FRAMES}", "logger.wandb=disabled", *overrides]
    settings += one_step(api.compose(*settings).composed)
    # Print this first and flush: a driver crash may end the process without an exception.
    _print(shlex.join(["tempcons", "doctor", *overrides]), *describe_machine())
    with TemporaryDirectory(prefix="tempcons-doctor-", ignore_cleanup_errors=True) as scratch:
        cache = Path(scratch, "cache")
        config = api.compose(*settings, api.setting("output.root", scratch), api.setting("output.cache", cache))
        trainer = config.trainer
        device = f"{'GPU' if trainer.uses_gpu else 'CPU'}, {trainer.used_precision}"
        _print(f"stages: {device}, trainer.devices={trainer.devices}, trainer.workers={trainer.workers}")
        try:
            from tempcons.run import pipeline

            with redirect_stdout(StringIO()):  # after one step the tables mean nothing
                pipeline.run_pipeline(config, Path(scratch, "run"))
        except Exception as error:
            _print(*describe_stages(cache))
            if isinstance(error, TempconsError):
                raise
            _print(traceback.format_exc())
            raise TempconsError("doctor", "a stage failed", "include the output above in a bug report") from error
        _print(*describe_stages(cache), f"all stages work ({time.perf_counter() - start:.0f} s)")


def one_step(settings: Mapping[str, Any], prefix: str = "") -> Iterator[str]:
    """Yield overrides that end each fit of the composed settings after its first step."""
    for name, value in settings.items():
        if name in ("domain", "trainer", "callbacks", "losses") and not prefix:
            continue
        if name in LENGTHS:
            yield f"++{prefix}{name}=1"
        elif isinstance(value, Mapping):
            limit = {"steps": None} if name in ("phase1", "phase2") else {}  # a recipe may not define steps
            yield from one_step({**limit, **value}, f"{prefix}{name}.")


def describe_machine() -> list[str]:
    """Describe the package versions, the CPU and the GPUs, one line each."""
    import torch

    from tempcons.networks.training.gpu import describe_gpus

    machine = environment()
    packages = ", ".join(f"{name} {version}" for name, version in machine["packages"].items())
    variables = " ".join(f"{name}={os.environ[name]}" for name in VARIABLES if name in os.environ)
    return [
        f"tempcons {machine['tempcons']}, Python {machine['python']}, {machine['machine']}",
        packages,
        f"CPU: {os.cpu_count()} cores, {torch.backends.cpu.get_cpu_capability()}",
        *describe_gpus(),
        *([f"environment: {variables}"] if variables else []),
    ]


def describe_stages(cache: Path) -> list[str]:
    """Describe each stage in a cache in one line: the finished ones in order, then the failed ones."""
    from tempcons.base.cache import MANIFEST

    seconds: dict[str, float] = {}
    for path in sorted(cache.glob(f"*/*/{MANIFEST}"), key=lambda path: path.stat().st_mtime_ns):
        stage = path.parents[1].name
        seconds[stage] = seconds.get(stage, 0.0) + json.loads(path.read_text(encoding="utf-8"))["seconds"]
    failed = [f"  FAILED {path.parent.name}" for path in sorted(cache.glob("*/*.partial"))]
    return [*(f"  ok     {stage:12} {took:5.1f} s" for stage, took in seconds.items()), *failed]


def _print(*lines: str) -> None:
    """Print lines with the home folder replaced by "~", since it reveals the user's name."""
    text = "\n".join(lines)
    home = str(Path.home())
    print(text.replace(f"{home}{os.sep}", f"~{os.sep}"), flush=True)
