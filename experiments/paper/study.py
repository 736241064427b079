"""The study of twenty people. It is one sweep, whose own comparison of the methods is formatted for the manual."""

from collections.abc import Iterator, Mapping
from pathlib import Path

import pandas as pd

from experiments.folders import ROOT, find_clip
from experiments.paper.jobs import SWEEPS
from experiments.paper.tables import spread
from experiments.table import QUIET, Command, Job, Options, Row, Table, markdown
from tempcons.base.settings.folders import CONF
from tempcons.consistency.stage_names import MOVED, WARP
from tempcons.run.sweep.methods import METRICS, MethodComparison, compare_methods
from tempcons.run.sweep.results import METRIC_COLUMNS, MOTION_STEP, RECONSTRUCTION, metrics_of
from tempcons.run.sweep.rivals import ERRORS, format_wins
from tempcons.run.sweep.study import read_study
from tempcons.run.sweep.tables import methods_table

NAME = "twenty_people"
FOLDER = "people"  # of its files in conf/clip, and of its clips in data
SETTINGS = "-m", f"experiment={NAME}", "hydra/launcher=joblib"
CLIPS = ROOT / "data" / FOLDER
KEYS = ["clip", "residual_motion", "method", MOTION_STEP]
HEADINGS = {"e_warp": "E_warp", "e_warp_2": "E_warp, Farneback", "e_warp_lai2018": "E_lai", "e_long": "E_long"}
HEADINGS |= {"lpips": "LPIPS", "sharpness": "sharpness", "followed": "followed", "blinks": "blinks"}
OTHERS = {
    "smoothed_codes": "smoothed codes",
    "flow_warped_mean": "mean along the flow",
    "dvp": "Deep Video Prior",
    "recipe_paper": "`recipe=paper`",
}
WITH_MOTION = {WARP: "direct edit", **OTHERS, MOVED: "**tempcons**"}
WITHOUT_MOTION = {"direct": "direct edit", **OTHERS, "phase1": "our phase 1", "phase2": "**our phases**"}
IN_README = {
    WARP: "the edit, not steadied",
    "smoothed_codes": "latent codes smoothed over time",
    "dvp": "Deep Video Prior",
    "recipe_paper": "the paper's recipe",
    MOVED: "**tempcons**",
}


def study_jobs(options: Options) -> Iterator[Job]:
    """The whole study as one job, which gets all cores."""

    def commands(folder: Path) -> list[Command]:
        for path in (CONF / "clip" / FOLDER).glob("*.yaml"):
            find_clip(CLIPS, path.stem)  # a missing clip is reported before hours of work
        return [["train.py", *SETTINGS, *options.folders(folder), *QUIET]]

    yield Job(NAME, commands, lambda folder: study_rows(folder / SWEEPS / NAME), is_timed=True)


def study_rows(sweep: Path) -> list[Row]:
    """Return the rows of ``tempcons sweep table --methods --format csv``, with each clip's edit."""
    study = read_study(sweep)
    metrics = metrics_of(study)
    table = methods_table(study.jobs, metrics)
    table["clip"] = table["clip"].str.removeprefix(f"{FOLDER}/")
    table["edit"] = table.job.map(metrics.groupby("job").edit.first())
    return table[["edit", *KEYS, *METRICS, *RECONSTRUCTION]].to_dict("records")


def comparison_of(rows: pd.DataFrame, has_motion_step: bool) -> MethodComparison:
    """Compare the methods of the raw rows with the motion step, or without it."""
    rows = rows[rows.residual_motion == has_motion_step]
    table = rows.reindex(columns=[*KEYS, *METRIC_COLUMNS]).assign(job=rows["clip"])
    return next(each for each in compare_methods(table) if each.has_motion_step == has_motion_step)


def mean_cell(comparison: MethodComparison, method: str, metric: str) -> str:
    """Format a method's mean and standard deviation over the clips. Warping errors are changes in percent."""
    values = comparison.methods[method].metrics[metric]
    if metric in ERRORS:
        return f"{spread(values, 0, 100, '+')} %" if values.any() else "0"
    return spread(values, 3 if metric == "lpips" else 2)


def means(comparison: MethodComparison, titles: Mapping[str, str], metrics: list[str]) -> dict[str, Row]:
    """Return the cells of some methods by their titles."""
    return {
        title: {HEADINGS[metric]: mean_cell(comparison, method, metric) for metric in metrics}
        for method, title in titles.items()
    }


def study_tables(rows: pd.DataFrame) -> str:
    """Format the means with the motion step, on how many clips we are better, and the means without that step."""
    moved = comparison_of(rows, has_motion_step=True)
    wins = {
        title: {heading: format_wins(moved.wins(MOVED, method, metric)) for metric, heading in HEADINGS.items()}
        for method, title in WITH_MOTION.items()
        if method != MOVED
    }
    unmoved = comparison_of(rows, has_motion_step=False)
    tables = [
        markdown("with the motion step", means(moved, WITH_MOTION, list(HEADINGS))),
        markdown("clips on which tempcons is better", wins),
        markdown("without the motion step", means(unmoved, WITHOUT_MOTION, ["e_warp", "e_long", "lpips", "followed"])),
    ]
    return "\n\n".join(tables)


def headline(rows: pd.DataFrame) -> str:
    """Format README's table."""
    moved = comparison_of(rows, has_motion_step=True)
    cells = means(moved, IN_README, ["e_warp", "e_long", "lpips", "sharpness", "blinks"])
    return markdown(f"{rows['clip'].nunique()} people", cells)


TABLE = Table(NAME, study_jobs, study_tables, f"python train.py {' '.join(SETTINGS)}")
