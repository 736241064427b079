"""``tempcons train``, the default command: run the pipeline through Hydra."""

import os
import sys
from argparse import Namespace
from collections.abc import Sequence
from contextlib import nullcontext, suppress
from pathlib import Path

import hydra
import psutil
from hydra.core.hydra_config import HydraConfig
from hydra.types import RunMode
from omegaconf import Container, DictConfig, OmegaConf

from tempcons.base.runtime.process_state import preserve_environment
from tempcons.base.runtime.run_files import STAGING
from tempcons.base.settings.cli import report_errors
from tempcons.base.settings.folders import CONF
from tempcons.base.settings.hydra_internals import (
    compose_for_flags,
    lazy_help_allowed,
    parse_flags,
    register_file_source,
)
from tempcons.base.settings.origin import Origin
from tempcons.base.settings.resolve import settings_of_run
from tempcons.errors import ConfigError
from tempcons.run.agent import warn_unless_online
from tempcons.run.arguments import expand_arguments
from tempcons.run.hydra_files import files_of_single_run
from tempcons.run.saved.repeat import resolve_config_folders
from tempcons.run.start import run
from tempcons.run.sweep.job import name_after_settings, run_job
from tempcons.run.sweep.search import Objectives

ROOT_PACKAGE = "_global_"  # Hydra's name for the whole configuration
IDLE_CORES = 0.5  # a machine is idle if other programs keep fewer cores busy

_typed_arguments: list[str] = []  # for messages, because Hydra gets a translation of them


@hydra.main(version_base=None, config_path=str(CONF), config_name="config")
def train(config: DictConfig) -> Objectives | None:
    """Run the pipeline for one composed configuration. In a sweep, return the objectives for the sweeper."""
    folder = Path(HydraConfig.get().runtime.output_dir)
    if HydraConfig.get().mode == RunMode.MULTIRUN:
        return run_job(config, folder)
    from tempcons.run.clip_sets import check_single_clip  # loads the video libraries

    with report_errors(), files_of_single_run(config, folder):
        check_single_clip(config, HydraConfig.get(), _typed_arguments)
        if os.environ.get("WANDB_SWEEP_ID"):  # a trial of a W&B agent
            warn_unless_online(config.logger.get("wandb"))
            name_after_settings(config, folder / STAGING)
        run(config, folder)
    return None


def print_job_settings(flags: Namespace) -> None:
    """Print ``--cfg job``: Hydra's own output, with the budget, domain and recipe of a run on this machine.

    Comments at the end say what the phases train with, as far as that is known before the clip is read.

    Raises:
        ConfigError: there is no setting or group named ``flags.package``.
    """
    from tempcons.consistency.plan import TRAINED  # slow to import
    from tempcons.consistency.settings import RECIPE
    from tempcons.networks.training.settings import computes_on_gpu
    from tempcons.run.config import parse

    package = flags.package
    with_hydra = compose_for_flags(flags)
    HydraConfig.instance().set_config(with_hydra)  # for the resolver "hydra"
    origin = Origin.of_job(with_hydra.hydra)
    composed = DictConfig(OmegaConf.to_container(with_hydra))
    del composed["hydra"]
    config = composed
    plans: list[str] = []
    with suppress(ConfigError):  # settings that are missing or wrong are still shown
        config = OmegaConf.create(settings_of_run(composed, origin, computes_on_gpu(composed)))
        settings = parse(composed, origin)
        plan = settings.expected_plan
        used = settings.composed | plan.recipe.differences_from(settings.measured_recipe)
        for phase in TRAINED[settings.phase] if settings.layer_kinds and not settings.draft else ():
            if package in (None, ROOT_PACKAGE, phase):
                plans.append(f"# {phase} trains with: {plan.phases[phase].describe()}")
        config.update({name: used[name] for name in (*RECIPE, "compare", "domain") if name in used})
    is_whole = package in (None, ROOT_PACKAGE)
    shown = config if is_whole else OmegaConf.select(config, str(package))
    if shown is None:
        raise ConfigError("config", f"--package {package} has no value", "--cfg job alone prints all settings")
    if isinstance(shown, Container):
        OmegaConf.resolve(shown)
        shown = ("" if is_whole else f"# @package {package}\n") + OmegaConf.to_yaml(shown).removesuffix("\n")
    print(shown, *plans, sep="\n")


def check_flags(flags: Namespace) -> None:
    """Raise ConfigError for flags that can't be combined, or for a missing folder."""
    actions = [name for name in ("run", "multirun", "cfg", "info", "shell_completion") if getattr(flags, name)]
    if len(actions) > 1:
        names = " and ".join(f"--{name.replace('_', '-')}" for name in actions)
        raise ConfigError("config", f"{names} can't be combined", "give one of them")
    if flags.resolve and not (flags.cfg or flags.help):
        raise ConfigError("config", "--resolve has nothing to print", "add --cfg job")
    if flags.config_dir and not Path(flags.config_dir).is_dir():
        raise ConfigError("config", f"--config-dir {flags.config_dir} is not found", "give a folder of config groups")


def spin_if_idle() -> None:
    """Let PyTorch's threads spin briefly before they sleep, unless another program is running.

    Waking a thread costs a quarter of a training step or more. On a busy machine, spinning costs more than that.
    """
    if sys.platform == "linux" and not os.nice(0) and sum(psutil.cpu_percent(0.1, percpu=True)) < 100 * IDLE_CORES:
        os.environ.setdefault("GOMP_SPINCOUNT", "10000")  # read when torch loads


def main(arguments: Sequence[str]) -> None:
    """Run the pipeline, or a sweep of it."""
    _typed_arguments[:] = arguments
    with report_errors(), lazy_help_allowed():
        sys.argv[1:] = expand_arguments(resolve_config_folders(arguments))  # Hydra reads them from there
        flags = parse_flags(sys.argv[1:])
        check_flags(flags)
        register_file_source()
        if flags.cfg == "job" and not (flags.help or flags.hydra_help):
            print_job_settings(flags)
            return
        if flags.cfg == "hydra" and flags.resolve:  # Hydra's section refers to the job's, which Hydra would drop first
            sys.argv += ["--cfg=all", f"--package={flags.package or 'hydra'}"]
        if not flags.multirun and "torch" not in sys.modules:
            spin_if_idle()
        try:
            # A sweep passes its GPUs and threads to the jobs in environment variables.
            with preserve_environment() if flags.multirun else nullcontext():
                train()
        except ValueError as error:  # Optuna's sweeper asks for the best trial even if there is none
            if "No trials are completed" not in str(error):
                raise
            raise ConfigError("sweep", "no trial of the search has finished", "correct the errors above") from error
