"""A sweep as tables: one row for each job, or the paper's tables with its own numbers next to ours.

``paper.csv`` has E_warp and LPIPS to the direct edit as printed in Xu, AlBahar, Huang, "Temporally Consistent Semantic
Video Editing", ECCV 2022, Tables 1 to 3. There the average of dvp in Table 2 isn't that of its rows, 0.1998.
"""

from pathlib import Path

import pandas as pd

from tempcons.errors import InputError
from tempcons.sweep.results import VALUES

PAPER = pd.read_csv(Path(__file__).parent / "paper.csv", dtype={"table": str})
CONTROLS = ("smoothed_codes", "flow_warped_mean")
DOMAINS = {"1": "out", "2": "in"}
FORMATS = ("md", "tex", "csv")


def jobs_table(jobs: pd.DataFrame, metrics: pd.DataFrame) -> pd.DataFrame:
    """Swept settings of each finished job, and the metrics of its result."""
    results = metrics[metrics.is_result].set_index("job")[VALUES]
    settings = jobs.drop(columns=["state", "error"])
    return settings.join(results, how="inner").reset_index()


def paper_table(metrics: pd.DataFrame, number: str | None = None) -> pd.DataFrame:
    """Means of every method by edit and over all edits; in the paper's Table 3 by domain and phase.

    Seeds are averaged first, then edits, then clips.

    Args:
        number: of one of the paper's tables: only what belongs to it, with the paper's own numbers.

    Returns:
        ``VALUES``; with several clips also ``e_warp_sem``, the standard error of the mean.

    Raises:
        InputError: the sweep has nothing that belongs to the table.
    """
    group = "domain" if number == "3" else "edit"
    chosen = name_methods(metrics, number)
    if chosen.empty:
        raise InputError("sweep", f"nothing for the paper's Table {number}", f"run experiment=table{number}")
    rows = mean(chosen, ["edit", "domain", "settings", "method", "clip"])
    if group == "edit" and rows.edit.nunique() > 1:
        rows = pd.concat([rows, rows.assign(edit="average")])
    clips = mean(rows, [group, "settings", "method", "clip"])
    table = mean(clips, [group, "settings", "method"])
    if clips["clip"].nunique() > 1:
        table["e_warp_sem"] = clips.groupby([group, "settings", "method"], sort=False).e_warp.sem().values
    if number is not None:
        paper = PAPER[PAPER.table == number].drop(columns="table")
        paper.columns = [group, "method", "e_warp (paper)", "LPIPS (paper)"]
        # With compare=paper, the paper's recipe stands next to the paper's figures too.
        paper = pd.concat([paper, paper[paper.method == "ours"].assign(method="recipe_paper")])
        table = table.merge(paper, "left")
    return table if table.settings.any() else table.drop(columns="settings")


def mean(rows: pd.DataFrame, keys: list[str]) -> pd.DataFrame:
    """Means over all rows with the same keys, which keep their order."""
    return rows.groupby(keys, sort=False)[VALUES].mean().reset_index()


def name_methods(metrics: pd.DataFrame, number: str | None) -> pd.DataFrame:
    """What belongs to a table, with results called by the phases of their run in Table 3.

    Elsewhere they are called "ours", with their phase if it was swept.
    """
    phases = metrics.phase.replace("full", "both")
    if number == "3":
        chosen = metrics[metrics.is_result | metrics.method.isin(CONTROLS)]
        return chosen.assign(method=chosen.method.mask(chosen.is_result, phases))
    chosen = metrics if number is None else metrics[metrics.domain == DOMAINS[number]]
    ours = chosen.is_result & (chosen.method != "direct")
    names = "ours, " + phases if phases[chosen.index[ours]].nunique() > 1 else "ours"
    return chosen.assign(method=chosen.method.mask(ours, names))


def to_text(table: pd.DataFrame, kind: str, command: str) -> str:
    """A table as Markdown ("md"), LaTeX ("tex", for booktabs) or CSV ("csv", in full precision), below its command."""
    if kind == "csv":
        return f"# {command}\n{table.to_csv(index=False)}"
    if kind == "tex":
        return f"% {command}\n{format_cells(table).to_latex(index=False, escape=True)}"
    return f"`{command}`\n\n{format_cells(table).to_markdown(index=False, disable_numparse=True)}\n"


def format_cells(table: pd.DataFrame) -> pd.DataFrame:
    """Cells as text: three digits, a change in percent, a dash where nothing was measured."""
    formats = {name: "{:+.0%}" if name == "change" else "{:.3g}" for name in table.select_dtypes("number")}
    texts = {name: table[name].map(formats.get(name, "{}").format, na_action="ignore") for name in table}
    return pd.DataFrame(texts).fillna("-")
