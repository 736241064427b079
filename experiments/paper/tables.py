"""Formats the tables of the method, next to the paper's published figures."""

import shlex
from collections.abc import Callable, Iterable, Mapping
from dataclasses import replace
from functools import partial
from itertools import product

import pandas as pd

from experiments.benchmarks.delivered import FLICKER, OTHERS, delivered_cells
from experiments.paper import jobs
from experiments.table import Job, Options, Row, Table, markdown
from tempcons.consistency.stage_names import MOVED, SOURCE, WARP
from tempcons.errors import InputError
from tempcons.run.sweep.tables import PAPER

PUBLISHED = PAPER.set_index(["table", "row", "method"]).sort_index()
LITERAL = "paper_literal"
METHODS = {
    "direct": "direct edit",
    SOURCE: "the source, without an edit",
    WARP: "control: the motion step alone",
    "smoothed_codes": "control: smoothed codes",
    "flow_warped_mean": "control: mean along the flow",
    "target_alone": "the target alone",
    "dvp": "Deep Video Prior",
    LITERAL: "the paper as written",
    "recipe_paper": "`recipe=paper`",
    "phase1": "after phase 1",
    "phase2": "after phase 2",
    MOVED: "**tempcons**",
}
# The rows of Tables 1 and 2. As in the paper, none has the motion step.
COMPARED = {
    "direct": "direct edit",
    "dvp": "Deep Video Prior",
    LITERAL: "the paper as written",
    "recipe_paper": "`recipe=paper`",
    "phase2": "our phases",
}
PUBLISHED_AS = {"dvp": "dvp", LITERAL: "ours", "recipe_paper": "ours"}  # the methods' names in the paper's tables
DOMAINS = {"out": "out-of-domain", "in": "in-domain"}
PHASE_TITLES = {"latent": "phase 1 alone", "generator": "phase 2 alone", "both": "both phases"}
FLOWS = {"e_warp": "E_warp, DIS", "e_warp_2": "E_warp, Farneback"}
ERRORS = FLOWS | {"e_warp_lai2018": "E_lai", "e_long": "E_long"}
KEPT = {"followed": "followed", "sharpness": "sharpness", "coarse_detail": "coarse detail"}
MAIN_COLUMNS = "E_lai", "E_long", "LPIPS", "sharpness", "blinks"  # besides E_warp


def with_changes(rows: pd.DataFrame) -> pd.DataFrame:
    """Add each warping error's relative change from the direct edit of the same job and seed, as ``COLUMN_change``."""
    errors = [name for name in ERRORS if name in rows]
    keys = [name for name in ("job", "seed") if name in rows]
    direct = rows[errors].where(rows.method == "direct").groupby([rows[key] for key in keys]).transform("first")
    return rows.join((rows[errors] / direct - 1).add_suffix("_change"))


def compared_rows(rows: pd.DataFrame) -> pd.DataFrame:
    """Return :func:`with_changes` for Tables 1 and 2. Of a run of the paper as written, only the result remains."""
    rows = with_changes(rows)
    is_literal = rows.job.str.endswith(jobs.AS_WRITTEN_SUFFIX)
    rows = rows.assign(method=rows.method.mask(is_literal, LITERAL))
    return rows[rows.is_result | ~is_literal]


def with_shared_start(rows: pd.DataFrame) -> pd.DataFrame:
    """Return :func:`with_changes`; InputError if the runs of one edit and seed started from different direct edits."""
    if rows[rows.method == "direct"].groupby(["edit", "seed"]).e_warp.nunique().max() > 1:
        finding = f"the jobs {', '.join(rows.job.unique())} started from different direct edits"
        raise InputError("figures", finding, "delete their raw file, and measure them on one machine")
    return with_changes(rows)


def spread(values: pd.Series, decimals: int, factor: float = 1.0, sign: str = "") -> str:
    """Format a mean, and for several runs their standard deviation."""
    values = factor * values.dropna()
    mean = f"{values.mean():{sign}.{decimals}f}" if len(values) else "-"
    return f"{mean} ± {values.std():.{decimals}f}" if len(values) > 1 else mean


def error_cell(runs: pd.DataFrame, name: str) -> str:
    """Format a warping error: the direct edit's in units of 1e-4, and any other as its change in percent."""
    if (runs.method == "direct").all():
        return spread(runs[name], 2, 1e4)
    return f"{spread(runs[f'{name}_change'], 0, 100, '+')} %"


def method_cells(runs: pd.DataFrame) -> Row:
    """Format the runs of one method, with the columns that were measured."""
    measured = runs.dropna(axis=1, how="all")
    errors = {title: error_cell(runs, name) for name, title in ERRORS.items() if name in measured}
    if (runs.method == SOURCE).all():  # the other columns compare it with the edit
        return errors
    distance = "0" if (runs.method == "direct").all() else spread(runs.lpips, 3)
    return (
        errors
        | {"LPIPS": distance}
        | {title: spread(runs[name], 2) for name, title in KEPT.items() if name in measured}
    )


def brief(cells: Row) -> Row:
    """Keep the main columns of a row, with E_warp along DIS only."""
    return {"E_warp": cells[FLOWS["e_warp"]]} | {title: cells[title] for title in MAIN_COLUMNS if title in cells}


def published_cells(table: str, row: str, method: str) -> Row:
    """Format the paper's change of E_warp from its direct edit, and its LPIPS."""
    figures = PUBLISHED.loc[table].loc[row]
    change = figures.e_warp[method] / figures.e_warp["direct"] - 1
    return {"published E_warp, LPIPS": f"{100 * change:+.0f} %, {figures.lpips[method]:.3f}"}


def mean_cells(runs: pd.DataFrame) -> Row:
    """Format the means of one method's runs. The paper's tables have means too."""
    means = runs.mean(numeric_only=True).to_frame().T.assign(method=runs.method.iloc[0])
    return method_cells(means.drop(columns="coarse_detail")) | {"blinks": spread(means.blinks, 2)}


def complete_methods(rows: pd.DataFrame) -> list[str]:
    """Return the ``COMPARED`` methods that all edits have. The mean of fewer edits couldn't be compared with theirs."""
    return [method for method in COMPARED if set(rows.edit[rows.method == method]) == set(rows.edit)]


def error_and_distance(runs: pd.DataFrame) -> str:
    """Format the change of E_warp and LPIPS as one cell."""
    return f"{error_cell(runs, 'e_warp')}, {spread(runs.lpips, 3)}"


def edits_table(number: str, rows: pd.DataFrame) -> str:
    """Format Table 1 or 2: the mean of each method, and then each edit."""
    rows = compared_rows(rows)
    methods = complete_methods(rows)
    means = {COMPARED[method]: mean_cells(rows[rows.method == method]) for method in methods}
    published = [method for method in methods if method in PUBLISHED_AS]
    for method in published:
        means[COMPARED[method]] |= published_cells(number, "average", PUBLISHED_AS[method])
    edits = {}
    for (edit, clip), runs in rows.groupby(["edit", "clip"]):
        cells = {COMPARED[name]: error_and_distance(runs[runs.method == name]) for name in (*published, "phase2")}
        edits[f"`{edit}`, `{clip}`"] = cells
    title = f"mean of {rows.edit.nunique()} edits"
    return f"{markdown(title, means)}\n\n{markdown('E_warp, LPIPS', edits)}"


def ablation_table(rows: pd.DataFrame) -> str:
    """Format Table 3: the mean of each phase alone and of both, for each domain that has been measured."""
    results = with_shared_start(rows).query("is_result")
    cells = {}
    for domain, phase in product(DOMAINS, PHASE_TITLES):
        runs = results[(results.domain == domain) & (results.phase == phase)]
        if len(runs):
            title = f"{DOMAINS[domain]}, {PHASE_TITLES[phase]}"
            measured = {"edits": runs.edit.nunique()} | brief(mean_cells(runs))
            cells[title] = measured | published_cells("3", domain, phase)
    return markdown("`recipe=paper`", cells)


def median_cells(runs: pd.DataFrame) -> Row:
    """Format the medians of one method's runs."""
    medians = runs.median(numeric_only=True).to_frame().T.assign(method=runs.method.iloc[0])
    has_blinks = runs.method.iloc[0] != SOURCE
    return method_cells(medians) | ({"blinks": spread(medians.blinks, 2)} if has_blinks else {})


def cases_table(rows: pd.DataFrame) -> str:
    """Format the median of each method, then the result of each edit, and then its delivered video if there is one."""
    rows = with_changes(rows)
    measured = [name for name in METHODS if name in set(rows.method)]
    methods = {METHODS[name]: median_cells(rows[rows.method == name]) for name in measured}
    results = {name: brief(median_cells(runs[runs.is_result])) for name, runs in by_edit(rows).items()}
    tables = [markdown(f"median of {rows.job.nunique()} runs", methods), markdown("tempcons, by edit", results)]
    if (rows.phase == "full").all():
        tables.append(delivered_table(rows))
    return "\n\n".join(tables)


def by_edit(rows: pd.DataFrame) -> dict[str, pd.DataFrame]:
    """Return the rows of each edit and clip, by their title."""
    return {f"`{edit}`, `{clip}`": runs for (edit, clip), runs in rows.groupby(["edit", "clip"])}


def delivered_table(rows: pd.DataFrame) -> str:
    """Format the scores of each edit's delivered video."""
    scores = pd.DataFrame({name: rows[f"delivered_{name}"] for name in (*FLICKER, *OTHERS)})
    videos = {
        name: delivered_cells(*(scores.loc[runs.index[kind]] for kind in (runs.method == "direct", runs.is_result)))
        for name, runs in by_edit(rows).items()
    }
    return markdown("delivered video", videos)


def parts_table(rows: pd.DataFrame) -> str:
    """Format the direct edit, and the result of each change to our recipe."""
    rows = with_shared_start(rows)
    groups = {METHODS["direct"]: rows.query("method == 'direct' and part == 'all'")}
    groups |= {title: rows[rows.is_result & (rows.part == part)] for part, (title, *_) in jobs.PARTS.items()}
    cells = {
        title: method_cells(runs) | {"blinks": spread(runs.blinks, 2)} for title, runs in groups.items() if len(runs)
    }
    return markdown(f"seeds: {rows.seed.nunique()}", cells)


def flow_table(rows: pd.DataFrame) -> str:
    """Format the video after phase 2 for each recipe, edit and flow of the losses."""
    cells = {}
    for (recipe, edit, flow), runs in (
        with_changes(rows).query("method == 'phase2'").groupby(["recipe", "edit", "flow"])
    ):
        errors = {"E_warp, DIS": error_cell(runs, "e_warp"), "E_warp, RAFT": error_cell(runs, "e_warp_2")}
        costs = {"LPIPS": spread(runs.lpips, 3), "sharpness": spread(runs.sharpness, 2)}
        cells[f"`{recipe}`, `{edit}`, {flow}"] = errors | costs
    return markdown("recipe, edit, flow", cells)


def trade_off_table(rows: pd.DataFrame) -> str:
    """Format a row for each setting of the sweep, over its seeds."""
    results = with_shared_start(rows).query("is_result")
    without_seed = results.settings.str.replace(r" ?seed=\d+", "", regex=True)
    cells = {}
    for settings, runs in results.groupby(without_seed, sort=False):
        distances = {name: spread(runs[name], 3) for name in ("code_distance", "drift")}
        cells[f"`{settings}`"] = brief(method_cells(runs)) | distances
    return markdown(f"seeds: {rows.seed.nunique()}", cells)


def command(*settings: str) -> str:
    """Return a sweep's command, as a user would type it."""
    return f"python train.py -m {' '.join(settings)} clip.path=CLIP"


def of_cases(name: str, cases: Mapping[str, str], *settings: str) -> Table:
    """Return the table of some edits, each on its clip."""
    return Table(
        name, partial(jobs.case_jobs, cases, settings), cases_table, command("edit=EDIT", shlex.join(settings))
    )


def of_paper(
    name: str, list_jobs: Callable[[str, Options], Iterable[Job]], format_rows: Callable[[pd.DataFrame], str]
) -> Table:
    """Return one of the paper's tables."""
    settings = f"experiment={name} edit=EDIT clip.start=START clip.num_frames={jobs.EXCERPT_FRAMES}"
    return Table(name, partial(list_jobs, name), format_rows, command(settings))


ON_REQUEST = (
    of_cases("paper_setting", jobs.CASES, *jobs.SEPARATELY, *jobs.WITH_CONTROLS),
    Table("parts", jobs.part_jobs, parts_table, " ".join(["python train.py -m", *jobs.SKETCH, "seed=0,1,2 SETTINGS"])),
    of_cases("styles", jobs.STYLE_CLIPS, "metrics=all"),
)
TABLES = (
    Table("sweep", jobs.trade_off_jobs, trade_off_table, " ".join(["python train.py -m", *jobs.SKETCH, *jobs.GRID])),
    replace(of_cases("edits", jobs.CASES, "metrics=all"), format=delivered_table),
    of_paper("table1", jobs.compared_jobs, partial(edits_table, "1")),
    of_paper("table2", jobs.compared_jobs, partial(edits_table, "2")),
    Table("flow", jobs.flow_jobs, flow_table, f"python train.py -m SETTINGS {shlex.join(jobs.ALONG_RAFT)}"),
    of_paper("table3", jobs.edit_jobs, ablation_table),
    *(replace(table, in_manual=False) for table in ON_REQUEST),
)
