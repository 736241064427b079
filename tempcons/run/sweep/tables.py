"""Tables of a sweep: one row per job, or the paper's tables with its published numbers next to ours.

``paper.csv`` holds E_warp and LPIPS to the direct edit as printed in Xu, AlBahar, Huang, "Temporally Consistent
Semantic Video Editing", ECCV 2022, Tables 1 to 3. The printed average of dvp in Table 2 differs from the mean of its
rows, which is 0.1998.
"""

from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path

import pandas as pd

from tempcons.base.settings.quoting import CLIP
from tempcons.consistency.stage_names import CONTROLS, FROZEN, SOURCE, WARP
from tempcons.errors import InputError
from tempcons.run.metrics.table import decimals_for
from tempcons.run.sweep.clips import clip_columns, common_clips, describe_differences, describe_left_out
from tempcons.run.sweep.columns import heading_of, measured_columns, with_best
from tempcons.run.sweep.folders import write_in_sweep
from tempcons.run.sweep.results import METRIC_COLUMNS, MOTION_STEP, PERCENTAGES, metrics_of
from tempcons.run.sweep.sections import MARKUPS, Section, summary_text
from tempcons.run.sweep.study import Study
from tempcons.run.sweep.summary import warnings_on_table
from tempcons.run.sweep.titles import titles_of
from tempcons.run.sweep.variants import group_jobs

PAPER = pd.read_csv(Path(__file__).parent / "paper.csv", dtype={"table": str})
DOMAINS = {"1": "out", "2": "in"}
RIVALS = "Methods with the motion step compete apart. The direct edit, the source and a frozen face are never bold."
FORMATS = (*MARKUPS, "csv")


def jobs_table(jobs: pd.DataFrame, metrics: pd.DataFrame) -> pd.DataFrame:
    """Return the swept settings of each finished job, with the metrics of its result."""
    results = metrics[metrics.is_result].set_index("job")
    table = jobs.drop(columns=["state", "error"]).join(results[METRIC_COLUMNS], how="inner")
    if "seed" in table:  # an earlier command in the same folder may have left it at its default
        table["seed"] = results.seed.astype(str)
    return table.reset_index()


def methods_table(jobs: pd.DataFrame, metrics: pd.DataFrame) -> pd.DataFrame:
    """Like :func:`jobs_table`, with a row for each method of each job."""
    settings = jobs_table(jobs, metrics).drop(columns=METRIC_COLUMNS)
    return settings.merge(metrics[["job", "method", MOTION_STEP, *METRIC_COLUMNS]], on="job")


def paper_table(metrics: pd.DataFrame, number: str | None = None) -> pd.DataFrame:
    """Average each method's metrics per edit and over all edits; for the paper's Table 3, per domain and phase.

    Seeds are averaged first, then edits, then clips.

    Args:
        number: a table of the paper. Keeps only the rows that belong to it, and adds the published numbers.

    Returns:
        ``METRIC_COLUMNS``; with several clips also ``e_warp_sem``, the standard error of the mean, and their number.

    Raises:
        InputError: the sweep has nothing that belongs to the table.
    """
    group = "domain" if number == "3" else "edit"
    selected = select_methods(metrics, number)
    if selected.empty:
        raise InputError("sweep", f"nothing for the paper's Table {number}", f"run experiment=table{number}")
    rows = group_means(selected, ["edit", "domain", "settings", "method", "clip"])
    if group == "edit" and rows.edit.nunique() > 1:
        rows = pd.concat([rows, rows.assign(edit="average")])
    clips = group_means(rows, [group, "settings", "method", "clip"])
    table = group_means(clips, [group, "settings", "method"])
    if clips["clip"].nunique() > 1:
        errors = clips.groupby([group, "settings", "method"], sort=False).e_warp
        table["e_warp_sem"] = errors.sem().values
        table["clips"] = errors.count().astype(str).values
    if number is not None:
        paper = PAPER[PAPER.table == number].drop(columns="table")
        paper.columns = [group, "method", "e_warp (paper)", "LPIPS (paper)"]
        # With compare=paper, the row of the paper's recipe gets the published numbers too.
        paper = pd.concat([paper, paper[paper.method == "ours"].assign(method="recipe_paper")])
        table = table.merge(paper, "left")
    return table if table.settings.any() else table.drop(columns="settings")


def on_common_clips(metrics: pd.DataFrame, jobs: pd.DataFrame) -> tuple[pd.DataFrame, list[str]]:
    """Keep the clips that all settings of an edit have finished. Return their metrics, and notes on the other clips."""
    if not (of_clips := clip_columns(jobs)):
        return metrics, []
    kept = []
    notes = []
    for edit, rows in metrics.groupby("edit", sort=False):
        if clips := common_clips(rows, ["settings", "phase"], "clip"):
            rows = rows[rows["clip"].isin(clips)]
            notes += describe_left_out(jobs[of_clips[0]].dropna(), clips, f"the rows of {edit}")
        else:
            notes.append(f"The rows of {edit} have no clip in common, so they can't be compared.")
        kept.append(rows)
    return pd.concat(kept).sort_index(), notes


def group_means(rows: pd.DataFrame, keys: list[str]) -> pd.DataFrame:
    """Average the metrics of rows with the same keys, keeping the order of the keys."""
    return rows.groupby(keys, sort=False)[METRIC_COLUMNS].mean().reset_index()


def select_methods(metrics: pd.DataFrame, number: str | None) -> pd.DataFrame:
    """Select the rows that belong to one of the paper's tables, and relabel the results.

    In Table 3 a result is labelled with its run's phases. Elsewhere it is "ours", plus the phase if that was swept.
    """
    phases = metrics.phase.replace("full", "both")
    if number == "3":
        selected = metrics[metrics.is_result | metrics.method.isin(CONTROLS)]
        return selected.assign(method=selected.method.mask(selected.is_result, phases))
    selected = metrics if number is None else metrics[metrics.domain == DOMAINS[number]]
    ours = selected.is_result & (selected.method != "direct")
    names = "ours, " + phases if phases[selected.index[ours]].nunique() > 1 else "ours"
    return selected.assign(method=selected.method.mask(ours, names))


def to_csv(table: pd.DataFrame) -> str:
    """Format a table as CSV at full precision, with its header in the first line."""
    if CLIP in table:  # a spreadsheet would take a name such as "=1.mp4" or "-xyz.mp4" for a formula
        table = table.assign(**{CLIP: table[CLIP].str.replace(r"^([-+=@])", r"./\1", regex=True)})
    return table.to_csv(index=False, lineterminator="\n")


def texts_of(table: pd.DataFrame, sections: Sequence[Section], command: str) -> dict[str, str]:
    """Return a table in each of the ``FORMATS``: its rows as CSV, and its summary in the others."""
    return {kind: summary_text(sections, kind, command) for kind in MARKUPS} | {"csv": to_csv(table)}


def write_tables(texts: Mapping[str, str], folder: Path, name: str) -> Iterator[Path]:
    """Write a file for each format, and yield its path."""
    for kind, text in texts.items():
        needs_mark = kind == "csv" and not text.isascii()  # Excel recognises UTF-8 only by a byte-order mark
        yield write_in_sweep(folder, f"{name}.{kind}", text.encode("utf-8-sig" if needs_mark else "utf-8"))


def summarise_paper(study: Study, number: str | None = None) -> tuple[pd.DataFrame, Section]:
    """Return a study's :func:`paper_table`, and its texts with the warnings of ``sweep table``."""
    metrics, on_clips = on_common_clips(metrics_of(study), study.jobs)
    table = paper_table(metrics, number)
    selected = select_methods(metrics, number)
    jobs = jobs_table(study.jobs, metrics[metrics.job.isin(selected.job)])
    if of_clips := clip_columns(jobs):
        on_clips += describe_differences(jobs, of_clips[0], of_clips[1:])
    warnings = warnings_on_table(jobs, group_jobs(jobs), study, on_clips)

    hidden = [name for name in table if name in METRIC_COLUMNS or table[name].isna().all()]
    start = table.columns.get_loc(METRIC_COLUMNS[0])
    before = table.columns[:start].difference(hidden, sort=False)
    after = table.columns[start:].difference(hidden, sort=False)
    values = format_cells(table[[*measured_columns(table), *after]]).rename(columns=heading_of)
    labels = format_cells(table[before].assign(method=table.method.map(titles_of(table.method))))
    section = Section("", labels, values, tuple(warnings), (RIVALS,))
    return table, with_best(section, table[measured_columns(table)], _rival_rows(table, selected))


def _rival_rows(table: pd.DataFrame, selected: pd.DataFrame) -> list[list[int]]:
    """Return the rows of a :func:`paper_table` that differ only in their method, and agree in the motion step.

    The direct edit, the source and the frozen face are what the others are measured against, so they are in no group.
    """
    names = [name for name in ("settings", "method") if name in table]
    rows = table.join(selected.groupby(names)[MOTION_STEP].max(), on=names)
    rows = rows[~rows.method.isin(["direct", WARP, SOURCE, FROZEN])]
    keys = [name for name in ("edit", "domain", "settings", MOTION_STEP) if name in rows]
    return [list(group.index) for _, group in rows.groupby(keys)]


def format_cells(table: pd.DataFrame) -> pd.DataFrame:
    """Format cells as text: the same decimals down a column, changes in percent, and a dash for none."""
    formats = {name: f"{{:.{decimals_for(table[name].dropna())}f}}" for name in table.select_dtypes("number")}
    formats |= dict.fromkeys(PERCENTAGES, "{:+.0%}")
    texts = {name: table[name].map(formats.get(name, "{}").format, na_action="ignore") for name in table}
    return pd.DataFrame(texts).fillna("-")
