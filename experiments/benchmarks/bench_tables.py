"""Time ``tempcons sweep table`` on large sweeps, in processor seconds.

    python -m experiments.benchmarks.bench_tables outputs/sweeps/NAME/JOB
    python -m experiments.benchmarks.bench_tables outputs/sweeps/NAME/JOB --jobs 500 --against OTHER_CHECKOUT

The sweeps are copies of one finished job, with other settings and slightly other metrics.
"""

import argparse
import json
import random
import shutil
import sys
from collections.abc import Iterator
from contextlib import redirect_stderr
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

import pandas as pd
import yaml

from experiments.benchmarks.bench import PROCESSOR, compile_package, timed_process
from experiments.folders import ROOT
from tempcons.base.cache import write_json
from tempcons.base.runtime.run_files import LAUNCHES, MANIFEST, RECORD
from tempcons.base.settings.argument import setting_name
from tempcons.run.sweep.history import COMMANDS
from tempcons.run.sweep.job import METRICS, STATUS

CONFIG = "config/config.yaml"
SHAPES = ("grid", "one setting")
SEEDS, ALPHAS = 5, 10  # of a grid, whose other axis is lambda_r


def settings_of(shape: str, count: int) -> Iterator[dict[str, float]]:
    """Yield the swept settings of each job."""
    for number in range(count):
        if shape == "grid":
            row, seed = divmod(number, SEEDS)
            yield {"lambda_r": 1 + row // ALPHAS, "alpha": (1 + row % ALPHAS) / 100, "seed": seed}
        else:
            yield {"lambda_r": 1 + number}


def varied(value: Any, generator: random.Random) -> Any:
    """Return a copy of a job's metrics in which each figure has changed by up to a tenth."""
    if isinstance(value, dict):
        return {name: varied(item, generator) for name, item in value.items()}
    return value * generator.uniform(0.9, 1.1) if isinstance(value, float) else value


def write_sweep(job: Path, shape: str, count: int, sweep: Path) -> None:
    """Write a finished sweep of ``count`` copies of a job."""
    record = json.loads((job / RECORD).read_bytes())
    metrics = json.loads((job / METRICS).read_bytes())
    config = yaml.safe_load((job / CONFIG).read_bytes())
    generator = random.Random(0)
    jobs = []
    for number, settings in enumerate(settings_of(shape, count)):
        copy = sweep / f"{number:016x}"
        shutil.copytree(job / "config", copy / "config")
        (copy / CONFIG).write_text(yaml.safe_dump(config | settings), encoding="utf-8")
        for name in (STATUS, MANIFEST, "per_frame.csv"):
            shutil.copy(job / name, copy)
        overrides = [override for override in record["overrides"] if setting_name(override) not in settings]
        overrides += [f"{name}={value}" for name, value in settings.items()]
        write_json(copy / RECORD, record | {"overrides": overrides, "settings": record["settings"] | settings})
        write_json(copy / METRICS, varied(metrics, generator))
        write_json(copy / LAUNCHES, [[record["finished"], overrides]])
        jobs.append(overrides)
    write_json(sweep / COMMANDS, [{"started": record["finished"], "jobs": jobs, "clips": {}}])


def timed_table(code: Path, sweep: Path) -> float:
    """Return the processor seconds that the package in ``code`` takes to write a sweep's table."""
    with TemporaryDirectory() as out, Path(out, "log").open("w", encoding="utf-8") as log, redirect_stderr(log):
        command = [sys.executable, str(code / "train.py"), "sweep", "table", str(sweep), "--out", out]
        return timed_process(command, code)[PROCESSOR]


def main() -> None:
    """Print the median time for each shape and size of a sweep."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("job", type=Path, help="the folder of a finished job")
    parser.add_argument("--jobs", type=int, nargs="+", default=[200, 500, 2000], help="the sizes of the sweeps")
    parser.add_argument("--shapes", nargs="+", default=SHAPES, choices=SHAPES)
    parser.add_argument("--against", type=Path, metavar="FOLDER", help="another checkout, which is timed in turns")
    parser.add_argument("--runs", type=int, default=3)
    options = parser.parse_args()
    checkouts = {"seconds": ROOT} | ({"other": options.against.resolve()} if options.against else {})
    for code in checkouts.values():
        compile_package(code)
    times = []
    for shape in options.shapes:
        for count in options.jobs:
            with TemporaryDirectory() as folder:
                sweep = Path(folder)
                write_sweep(options.job, shape, count, sweep)
                for _ in range(options.runs):
                    seconds = {name: timed_table(code, sweep) for name, code in checkouts.items()}
                    times.append({"shape": shape, "jobs": count, **seconds})
    print(pd.DataFrame(times).groupby(["shape", "jobs"]).median().round(2).to_string())


if __name__ == "__main__":
    main()
