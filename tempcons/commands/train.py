"""``tempcons train``, the default command: run the pipeline through Hydra."""

import os
import sys
import time
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path

import hydra
from hydra._internal.hydra import Hydra
from hydra.core.hydra_config import HydraConfig
from hydra.types import RunMode
from omegaconf import DictConfig, flag_override

from tempcons.errors import ConfigError
from tempcons.settings.cli import SWEEP_FLAGS, expand_arguments, report_errors
from tempcons.settings.files import register_file_source
from tempcons.settings.folders import CONF, folders_in
from tempcons.settings.hydra_parser import patch_hydra_parser
from tempcons.sweep.job import Objectives, name_after_settings, run, run_job
from tempcons.sweep.repeat import resolve_config_folders

LOAD_SAMPLES = 9
LOAD = Path("/proc/loadavg")  # the fourth field is "running threads/all threads"


@hydra.main(version_base=None, config_path=str(CONF), config_name="config")
def train(config: DictConfig) -> Objectives | None:
    """Run the pipeline for one composed configuration. In a sweep, return the objectives for the sweeper."""
    folder = Path(HydraConfig.get().runtime.output_dir)
    if HydraConfig.get().mode == RunMode.MULTIRUN:
        return run_job(config, folder)
    with report_errors():
        if os.environ.get("WANDB_SWEEP_ID"):  # a trial of a W&B agent
            name_after_settings(config, folder)
        run(config, folder)
    return None


def resolved_config(hydra: Hydra, config: DictConfig, part: str) -> DictConfig:
    """Return the configuration that ``--cfg`` prints, with the recipe resolved for the editor's domain as in a run."""
    sanitized = _get_sanitized_cfg(hydra, config, part)
    if part == "job" and not {"-h", "--help"} & set(sys.argv):  # the help shows no values
        from tempcons.config import RECIPE, parse  # slow to import

        with suppress(ConfigError), flag_override(sanitized, ["struct", "readonly"], [False, False]):
            used = parse(sanitized, folders_in(sys.argv)).composed  # settings that are missing or wrong are still shown
            sanitized.update({name: used[name] for name in (*RECIPE, "compare", "domain") if name in used})
    return sanitized


_get_sanitized_cfg, Hydra.get_sanitized_cfg = Hydra.get_sanitized_cfg, resolved_config  # type: ignore[method-assign, assignment]


def spin_if_idle() -> None:
    """Let PyTorch's threads spin briefly before they sleep, unless another program is running.

    Waking a thread costs a quarter of a training step or more. On a busy machine, spinning costs more than that.
    """
    with suppress(OSError):  # only Linux has this file
        idle_samples = 0
        for _ in range(LOAD_SAMPLES):  # sample repeatedly: the parent shell may still be running
            idle_samples += LOAD.read_text(encoding="utf-8").split()[3].startswith("1/")
            time.sleep(0.01)
        if idle_samples > LOAD_SAMPLES / 2 and not os.nice(0):
            os.environ.setdefault("GOMP_SPINCOUNT", "10000")  # read when torch loads


def main(arguments: Sequence[str]) -> None:
    """Run the pipeline, or a sweep of it."""
    with report_errors():
        sys.argv[1:] = expand_arguments(resolve_config_folders(arguments))  # Hydra reads them from there
        if not set(sys.argv) & set(SWEEP_FLAGS) and "torch" not in sys.modules:
            spin_if_idle()
        patch_hydra_parser()
        register_file_source()
        train()
