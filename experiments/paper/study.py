"""The study of twenty people. It passes over the clips twice, as the rivals take far longer than the controls."""

from collections.abc import Iterator, Mapping, Sequence
from functools import partial
from pathlib import Path

import pandas as pd

from experiments.paper.jobs import SWEEPS
from experiments.paper.tables import spread
from experiments.table import Command, Job, Options, Row, Table, cell, markdown
from tempcons.api import compose
from tempcons.base.settings.folders import CONF
from tempcons.consistency.stage_names import FROZEN, MOVED, SOURCE, WARP
from tempcons.run.sweep.methods import METRICS, MethodComparison, compare_methods
from tempcons.run.sweep.results import METRIC_COLUMNS, MOTION_STEP, RECONSTRUCTION, metrics_of
from tempcons.run.sweep.rivals import ERRORS, format_wins
from tempcons.run.sweep.study import read_study
from tempcons.run.sweep.tables import methods_table

NAME = "twenty_people"  # of the experiment with our inversion, and of the sweep
OF_PAPER = "twenty_people_paper"  # the experiment with the paper's whole pipeline
CONTROLS = "twenty_people_controls"  # the experiment without the paper's recipe and Deep Video Prior
RIVALS = "-rivals"
# The experiments of each pass, by the suffix of its jobs' names. The first experiment names the sweep.
PASSES = {"": (CONTROLS,), RIVALS: (NAME, OF_PAPER)}
FOLDER = "people"  # of the clips' files in conf/clip
COMMAND = f"make figures CLIPS=data/{FOLDER} TABLES={NAME}"
AS_ON_A_CPU = "family.size=256", "budget=standard"  # a GPU's defaults would make it another study
KEYS = ["clip", "residual_motion", "method", MOTION_STEP]
# The names that the stages of the paper's pipeline have in the raw file.
PAPER_STAGES = {"direct": "paper_direct", "phase2": "paper_pipeline"}
HEADINGS = {"e_warp": "E_warp", "e_warp_2": "E_warp, Farneback", "e_warp_lai2018": "E_lai", "e_long": "E_long"}
HEADINGS |= {"lpips": "LPIPS", "sharpness": "sharpness", "followed": "followed", "lip_motion": "lips"}
HEADINGS |= {"blinks": "blinks"}
OTHERS = {
    FROZEN: "frozen face",
    "damped": "damped",
    "smoothed_codes": "smoothed codes",
    "flow_warped_mean": "mean along the flow",
    "dvp": "Deep Video Prior",
    "recipe_paper": "`recipe=paper`",
}
WITH_MOTION = {WARP: "direct edit", **OTHERS, MOVED: "**tempcons**"}
WITHOUT_MOTION = {"direct": "direct edit", **OTHERS, "phase1": "our phase 1", "phase2": "**our phases**"}
IN_README = {
    SOURCE: "the source",
    "paper_direct": "the paper's inversion, not steadied",
    "paper_pipeline": "the paper's pipeline",
    "direct": "our inversion, not steadied",
    FROZEN: "a frozen face",
    "smoothed_codes": "latent codes smoothed over time",
    "dvp": "Deep Video Prior",
    "recipe_paper": "the paper's recipe",
    "phase2": "**tempcons**",
}
README_METRICS = ["e_warp", "e_warp_lai2018", "e_long", "sharpness", "followed", "lip_motion", "blinks"]
ERROR_UNIT = 1e-4


def study_jobs(options: Options) -> Iterator[Job]:
    """A job for each pass and clip."""
    clips = sorted(path.stem for path in (CONF / "clip" / FOLDER).glob("*.yaml"))
    for suffix, experiments in PASSES.items():
        for clip in clips:
            commands = partial(clip_commands, options, clip, experiments)
            yield Job(clip + suffix, commands, partial(clip_rows, clip, experiments[0]))


def clip_commands(options: Options, clip: str, experiments: Sequence[str], folder: Path) -> list[Command]:
    """Return the sweeps of one clip. They share a folder, so their tables have the same pairs of frames."""
    settings = f"clip={FOLDER}/{clip}", *AS_ON_A_CPU
    return [options.run(clip, folder, "-m", f"experiment={name}", *settings) for name in experiments]


def clip_rows(clip: str, experiment: str, folder: Path) -> list[Row]:
    """Return a row for each method of a clip. ``is_default`` marks the jobs that agree with a user's motion step."""
    study = read_study(folder / SWEEPS / experiment)
    table = methods_table(study.jobs, metrics_of(study))
    default = compose(f"experiment={experiment}", f"clip={FOLDER}/{clip}")
    table = table.assign(clip=clip, edit=default.edit.name, residual_motion=table.residual_motion.str.lower() == "true")
    is_papers = table.reindex(columns=["experiment"]).experiment == OF_PAPER  # one experiment gives no such column
    ours = table[~is_papers]
    ours = ours.assign(is_default=ours.residual_motion == default.expected_plan.recipe.residual_motion)
    papers = table[is_papers & table.method.isin(PAPER_STAGES)]
    papers = papers.assign(is_default=True, method=papers.method.map(PAPER_STAGES))
    return pd.concat([ours, papers])[["edit", *KEYS, "is_default", *METRICS, *RECONSTRUCTION]].to_dict("records")


def of_one_pass(rows: pd.DataFrame) -> pd.DataFrame:
    """Return the raw rows of one pass at the commit that has the most clips: the second pass, once it has them all.

    The first pass is the newer measurement. Its rows come first in the file, so its commit wins a tie.
    """
    commit = rows.groupby("commit", sort=False)["clip"].nunique().idxmax()
    rows = rows[rows.commit == commit]
    is_second = rows.job.str.endswith(RIVALS)
    is_complete = set(rows["clip"][is_second]) == set(rows["clip"])
    return rows[is_second == is_complete]


def comparison_of(rows: pd.DataFrame, has_motion_step: bool) -> MethodComparison:
    """Compare the methods of the raw rows with the motion step, or without it."""
    rows = rows[rows.residual_motion == has_motion_step]
    table = rows.reindex(columns=[*KEYS, *METRIC_COLUMNS]).assign(job=rows["clip"])
    return next(each for each in compare_methods(table) if each.has_motion_step == has_motion_step)


def mean_cell(comparison: MethodComparison, method: str, metric: str) -> str:
    """Format a method's mean and standard deviation over the clips. Warping errors are changes in percent.

    The lips get their median. They are relative to the source's, so one nearly still mouth would decide their mean.
    """
    values = comparison.methods[method].metrics[metric]
    if metric == "lip_motion":
        return cell(values.median())
    if metric in ERRORS and values.notna().any():
        return f"{spread(values, 0, 100, '+')} %" if values.any() else "0"
    return spread(values, 3 if metric == "lpips" else 2)


def means(comparison: MethodComparison, titles: Mapping[str, str], metrics: list[str]) -> dict[str, Row]:
    """Return the cells of those of some methods that all clips have, by their titles."""
    return {
        title: {HEADINGS[metric]: mean_cell(comparison, method, metric) for metric in metrics}
        for method, title in titles.items()
        if method in comparison.methods
    }


def measured(rows: pd.DataFrame, metrics: list[str]) -> list[str]:
    """Return those of some metrics that the raw rows have."""
    return [metric for metric in metrics if metric in rows and rows[metric].notna().any()]


def study_tables(rows: pd.DataFrame) -> str:
    """Format the means with the motion step, on how many clips we are better, and the means without that step."""
    moved = comparison_of(rows, has_motion_step=True)
    metrics = measured(rows, list(HEADINGS))
    wins = {
        title: {HEADINGS[metric]: format_wins(moved.wins(MOVED, method, metric)) for metric in metrics}
        for method, title in WITH_MOTION.items()
        if method != MOVED and method in moved.methods
    }
    unmoved = comparison_of(rows, has_motion_step=False)
    of_unmoved = measured(rows, ["e_warp", "e_long", "lpips", "followed", "lip_motion"])
    tables = [
        markdown("with the motion step", means(moved, WITH_MOTION, metrics)),
        markdown("clips on which tempcons is better", wins),
        markdown("without the motion step", means(unmoved, WITHOUT_MOTION, of_unmoved)),
    ]
    return "\n\n".join(tables)


def headline(rows: pd.DataFrame) -> str:
    """Format README's table: each method's medians over the clips, with the motion step where a user would get it.

    The errors are absolute, because the two pipelines start from different direct edits.
    """
    count = rows["clip"].nunique()
    is_final = (rows[MOTION_STEP] == rows.residual_motion) | (rows.method == SOURCE)
    rows = rows[rows.is_default & is_final].replace({"method": {WARP: "direct", MOVED: "phase2"}})
    cells = {}
    for method, title in IN_README.items():
        values = rows.loc[rows.method == method, measured(rows, README_METRICS)]
        if len(values) < count:  # a median of fewer clips couldn't be compared
            continue
        medians = values.median()
        medians[medians.index.isin(ERRORS)] /= ERROR_UNIT
        if method == SOURCE:  # its sharpness is relative to an edit's
            medians = medians.drop("sharpness")
        cells[title] = medians.reindex(values.columns).rename(HEADINGS).to_dict()
    return markdown(f"median of {count} people", cells)


TABLE = Table(NAME, study_jobs, study_tables, COMMAND, select=of_one_pass)
