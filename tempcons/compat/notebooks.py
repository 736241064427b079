"""The API that notebooks of an earlier release use. Importing one of their modules executes this file."""

from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

import hydra
import pandas as pd
from omegaconf import DictConfig

from tempcons.base.settings.migration import renew
from tempcons.base.settings.origin import Origin
from tempcons.run.config import Config, parse as parse_config
from tempcons.run.sweep import results
from tempcons.run.sweep.page import draw_pareto, pareto_front
from tempcons.run.sweep.tables import format_cells, jobs_table, to_text

if __name__ == "tempcons.schema":  # the notebook that imports it passes old setting names directly to Hydra
    compose = hydra.compose
    hydra.compose = lambda config_name, overrides=(), **options: compose(config_name, renew(overrides), **options)


def parse(config: DictConfig) -> Config:
    config.metrics.controls = True  # that release always measured the controls
    parsed = parse_config(config, Origin())
    object.__setattr__(parsed, "hyper", parsed.recipe)
    return parsed


@dataclass(frozen=True)
class Job:
    """A row of :func:`tempcons.run.sweep.results.read_jobs`."""

    folder: Path
    key: str
    state: str
    row: pd.Series

    def label(self, names: Sequence[str]) -> str:
        return results.describe_job(self.row.reindex(["state", "error", *names]))


def read_sweep(folder: Path) -> list[Job]:
    return [Job(folder, str(key), row.state, row) for key, row in results.read_jobs(folder).iterrows()]


def table(jobs: Sequence[Job]) -> pd.DataFrame:
    return pd.DataFrame([job.row for job in jobs]).rename_axis("job")


def count(jobs: Sequence[Job]) -> str:
    return results.count_states(table(jobs))


def swept(jobs: Sequence[Job]) -> list[str]:
    return list(table(jobs).columns.drop(["state", "error"]))


def require_whole(jobs: Sequence[Job]) -> list[Job]:
    results.read_metrics(jobs[0].folder)  # raises if no job is finished
    return [job for job in jobs if job.state == "done"]


def markdown(jobs: Sequence[Job]) -> str:
    folder = jobs[0].folder
    return to_text(jobs_table(table(jobs), results.read_metrics(folder)), "md", results.command_line(folder))


def draw(jobs: Sequence[Job], path: Path) -> list[tuple]:
    metrics = results.read_metrics(jobs[0].folder)
    metrics = metrics[metrics.job.isin([job.key for job in jobs])]
    draw_pareto(metrics).savefig(path)
    fronts = [pareto_front(rows) for _, rows in metrics[metrics.is_result].groupby(["edit", "clip"], sort=False)]
    columns = ["edit", "settings", "e_warp", "distance", "sharpness"]
    return list(format_cells(pd.concat(fronts)[columns]).itertuples(index=False, name="Point"))
