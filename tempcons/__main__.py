"""The command line: ``tempcons edit=surprised phase=both``, and subcommands such as ``apply``; ``--help`` says more."""

import io
import os
import sys
import time
from contextlib import suppress
from pathlib import Path

import hydra
from hydra._internal.hydra import Hydra
from hydra.core.hydra_config import HydraConfig
from hydra.types import RunMode
from omegaconf import DictConfig

from tempcons import commands
from tempcons.settings.cli import CONF, SWEEP_FLAGS, expand_arguments, report_errors
from tempcons.settings.hydra_parser import patch_hydra_parser
from tempcons.sweep.job import Objectives, run, run_job

LOOKS = 9  # at the load
LOAD = Path("/proc/loadavg")  # its fourth field: threads that run, of all


@hydra.main(version_base=None, config_path=str(CONF), config_name="config")
def train(config: DictConfig) -> Objectives | None:
    """Run the pipeline for one composed configuration; in a sweep returns the metrics that a sweeper searches by."""
    folder = Path(HydraConfig.get().runtime.output_dir)
    if HydraConfig.get().mode == RunMode.MULTIRUN:
        return run_job(config, folder)
    with report_errors():
        run(config, folder)
    return None


def resolved_config(hydra: Hydra, config: DictConfig, part: str) -> DictConfig:
    """What ``--cfg`` prints: of the job's settings, the values that a run would have."""
    found = SANITIZED(hydra, config, part)
    if part == "job":
        from tempcons.config import choose_values  # takes seconds

        choose_values(found)
    return found


SANITIZED, Hydra.get_sanitized_cfg = Hydra.get_sanitized_cfg, resolved_config  # type: ignore[method-assign, assignment]


def spin_if_idle() -> None:
    """Let PyTorch's threads wait a moment for more work before they sleep, unless another program is running.

    Waking them takes a quarter of a training step or more; next to other work, spinning costs more than that.
    """
    with suppress(OSError):  # only Linux tells
        alone = 0
        for _ in range(LOOKS):  # the shell that started us may not sleep yet
            alone += LOAD.read_text(encoding="utf-8").split()[3].startswith("1/")
            time.sleep(0.01)
        if alone > LOOKS / 2 and not os.nice(0):
            os.environ.setdefault("GOMP_SPINCOUNT", "10000")  # read when torch loads


def main() -> None:
    """Do what the command line says."""
    if isinstance(sys.stdout, io.TextIOWrapper):
        sys.stdout.reconfigure(errors="backslashreplace")  # a terminal may not know the letters of a clip's name
    with report_errors():
        if sys.argv[1:] and sys.argv[1] in commands.names():
            return commands.run(sys.argv[1], sys.argv[2:])
        sys.argv[1:] = expand_arguments(sys.argv[1:])
        if not set(sys.argv) & set(SWEEP_FLAGS) and "torch" not in sys.modules:
            spin_if_idle()
        patch_hydra_parser()
        train()


if __name__ == "__main__":
    main()
