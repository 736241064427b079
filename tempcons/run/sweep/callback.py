"""Hydra callback that runs before and after a sweep."""

import os
import shutil
import sys
from importlib import import_module
from pathlib import Path
from typing import Any

from hydra.experimental.callback import Callback
from omegaconf import DictConfig, OmegaConf

from tempcons.base.runtime.own_files import write_own
from tempcons.base.settings.argument import setting_name
from tempcons.base.settings.cli import report_errors
from tempcons.base.settings.hydra_internals import expand_jobs, parse_overrides
from tempcons.base.settings.origin import Origin
from tempcons.base.settings.saved_run import SWEEP_FILE, load_saved_run
from tempcons.base.settings.swept import sweep_arguments, swept_settings
from tempcons.errors import ConfigError, TempconsError
from tempcons.run.sweep.history import note_command
from tempcons.run.sweep.launchers import check_devices, prepare_launcher
from tempcons.run.sweep.search import describe_best, is_search, prepare_search

LOG_WIDTH = 120  # characters of a line of the table, if the output is not a terminal
MAX_NAME_BYTES = 255


class SweepCallback(Callback):
    """Checks a sweep before it starts. Afterwards, prints its table and writes the sweep's report.

    Hydra turns exceptions in callbacks into warnings, so fatal errors are raised as ``SystemExit``.
    """

    def on_multirun_start(self, config: DictConfig, **kwargs: Any) -> None:
        """Exit with an error if a plugin or a clip is missing, or the grid, an objective or the devices are wrong."""
        from tempcons.run.sweep.grid import expand_clips, expand_lists  # loads the video libraries
        from tempcons.run.sweep.missing_clips import check_clips

        with report_errors():
            check_name(config)
            expand_lists(config)
            # This names the folder after the command as it was typed, so a clip that is added later joins the sweep.
            folder = config.hydra.sweep.dir
            expand_clips(config)
            require_plugin(config, "launcher", "cluster")
            require_plugin(config, "sweeper", "sweeps")
            check_devices(config, config.hydra)
            if is_search(config.hydra):
                prepare_search(config)
            jobs = [] if is_search(config.hydra) else list_jobs(config.hydra)
            check_clips(config, jobs)
            prepare_launcher(config, len(jobs) or config.hydra.sweeper.get("n_trials", sys.maxsize))
            note_command(Path(folder), jobs)
            if jobs:  # Hydra is about to write the same text there, over whatever it finds
                write_own(Path(folder), SWEEP_FILE, OmegaConf.to_yaml(config).encode(), makes_room=True)
        print(f"sweep: {folder}", flush=True)

    def on_multirun_end(self, config: DictConfig, **kwargs: Any) -> None:
        """Print the sweep's table and its failed jobs, and write its page. Exit with 1 if work remains."""
        # Imported here because they load pandas and matplotlib, which --help doesn't need.
        from tempcons.run.sweep.page import write_sweep_page
        from tempcons.run.sweep.results import count_states, describe_job, describe_skipped, read_jobs

        folder = Path(config.hydra.sweep.dir)
        with report_errors():
            jobs = read_jobs(folder, latest=True)
        if is_search(config.hydra):  # all of its trials have ended, so these are left from an interrupted command
            jobs = jobs[jobs.state != "missing"]
        try:
            if any(jobs.state == "done"):
                print_results(folder, set(jobs.index))
                if is_search(config.hydra):
                    print_best(config, [folder / str(name) for name in jobs.index[jobs.state == "done"]])
            for _, job in jobs[jobs.state == "failed"].iterrows():
                print(f"failed: {describe_job(job)}: {job.error}", file=sys.stderr)
            print(*describe_skipped(jobs), f"sweep {folder}: {count_states(jobs)}", sep="\n", file=sys.stderr)
            print(f"report: {write_sweep_page(folder)}", flush=True)
        except (TempconsError, OSError) as error:
            print(f"no report: {error}", file=sys.stderr)
        finally:
            if any(jobs.state == "failed"):
                advice = "correct these errors first; the same command then runs only the unfinished jobs"
                print(f"{advice}. Each job's traceback is in its status.json", file=sys.stderr)
            elif any(jobs.state == "missing"):
                print("repeat the command to run only the unfinished jobs", file=sys.stderr)
            if any(jobs.state.isin(["failed", "missing"])) or not any(jobs.state == "done"):
                sys.exit(1)


def check_name(config: DictConfig) -> None:
    """Raise ConfigError if ``sweep.name`` is too long for the name of a folder."""
    name = str(OmegaConf.select(config, "sweep.name"))
    if any(len(os.fsencode(part)) > MAX_NAME_BYTES for part in Path(name).parts):
        finding = f"sweep.name has {len(name)} characters, but a folder's name holds at most {MAX_NAME_BYTES} bytes"
        raise ConfigError("sweep", finding, "shorten sweep.name")


def print_results(folder: Path, latest: set[str]) -> None:
    """Print the table of all finished jobs in a sweep's folder. ``latest`` names the jobs of this command."""
    from tempcons.run.sweep.results import metrics_of
    from tempcons.run.sweep.sections import terminal_text
    from tempcons.run.sweep.study import read_study
    from tempcons.run.sweep.summary import summarise
    from tempcons.run.sweep.tables import jobs_table

    study = read_study(folder)
    table = jobs_table(study.jobs, metrics_of(study))
    earlier = ", including jobs of earlier commands" if set(table.job) - latest else ""
    width = shutil.get_terminal_size(fallback=(LOG_WIDTH, 0)).columns
    text = terminal_text(summarise(table, study), width)
    print(f"\nResults of the sweep {folder.name}{earlier}\n\n{text}\n", flush=True)


def print_best(config: DictConfig, trials: list[Path]) -> None:
    """Print the searched settings of the best among the finished trials in these folders."""
    from tempcons.run.sweep.job import read_status

    searched = swept_settings(sweep_arguments(config.hydra.sweeper.get("params"), config.hydra.overrides.task))

    def settings_of(trial: Path) -> str:
        overrides = load_saved_run(trial).overrides
        return " ".join(override for override in overrides if setting_name(override) in searched) or trial.name

    logged = {settings_of(trial): read_status(trial).get("metrics", {}) for trial in trials}
    print(*describe_best(config, logged), "", sep="\n", flush=True)


def list_jobs(hydra: Any) -> list[tuple[str, ...]]:
    """Return the overrides of each job of a grid; ConfigError if a swept setting has no values, or infinitely many."""
    task: Any = OmegaConf.to_container(hydra.overrides.task)  # unresolved, as the jobs get it
    arguments = sweep_arguments(hydra.sweeper.params, task)
    for override in parse_overrides(arguments):
        if override.is_interval_sweep():
            raise ConfigError("sweep", f"{override.input_line} is not a grid", "use range(), or hydra/sweeper=pareto")
    search_path = [f"file://{folder}" for folder in Origin.of_job(hydra).folders]
    if jobs := expand_jobs(arguments, search_path):
        return jobs
    empty = next(argument for argument in arguments if not expand_jobs([argument], search_path))
    raise ConfigError("sweep", f"{empty} has no values", "--help lists the options of each group")


def require_plugin(config: DictConfig, kind: str, extra: str) -> None:
    """Raise ConfigError unless the chosen launcher or sweeper can be imported."""
    module = config.hydra[kind]._target_.rpartition(".")[0]
    try:
        import_module(module)
    except ImportError as error:
        hint = f'pip install "tempcons[{extra}]"'
        if "hydra_ray_launcher" in module:  # pyproject.toml says why the extra lacks this plugin
            hint += ", and then pip install --no-deps hydra-ray-launcher==1.2.2"
        raise ConfigError(kind, f"{module} can't be imported ({error})", hint) from error
