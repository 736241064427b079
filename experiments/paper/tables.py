"""Formats the tables of the method, next to the paper's published figures."""

import shlex
from collections.abc import Mapping
from dataclasses import replace
from functools import partial
from itertools import product

import pandas as pd

from experiments.benchmarks.delivered import FLICKER, OTHERS, delivered_cells
from experiments.paper import jobs
from experiments.table import Row, Table, markdown
from tempcons.consistency.edited_video import MOVED
from tempcons.errors import InputError
from tempcons.run.baselines.control_names import SOURCE, WARP
from tempcons.run.sweep.tables import PAPER

PUBLISHED = PAPER.set_index(["table", "row", "method"]).sort_index()
METHODS = {
    "direct": "direct edit",
    SOURCE: "the source, without an edit",
    WARP: "control: the warp alone",
    "smoothed_codes": "control: smoothed codes",
    "flow_warped_mean": "control: mean along the flow",
    "target_alone": "the target alone",
    "dvp": "Deep Video Prior",
    "recipe_paper": "`recipe=paper`",
    "phase1": "after phase 1",
    "phase2": "after phase 2",
    MOVED: "**tempcons**",
}
# Every job of the comparison also measures our recipe and the controls. The table takes only these rows from it.
SHOWN = {"tempcons": list(METHODS), "paper": ["recipe_paper"], "dvp": ["dvp"]}
FLOWS = {"e_warp": "E_warp, DIS", "e_warp_2": "E_warp, Farneback"}
ERRORS = FLOWS | {"e_warp_lai2018": "E_lai", "e_long": "E_long"}
KEPT = {"followed": "followed", "sharpness": "sharpness", "coarse_detail": "coarse detail"}


def with_changes(rows: pd.DataFrame) -> pd.DataFrame:
    """Add each warping error's relative change from the direct edit of the same job and seed, as ``COLUMN_change``."""
    errors, keys = ([name for name in names if name in rows] for names in (ERRORS, ("job", "seed")))
    direct = rows[errors].where(rows.method == "direct").groupby([rows[key] for key in keys]).transform("first")
    return rows.join((rows[errors] / direct - 1).add_suffix("_change"))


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


def methods_of(rows: pd.DataFrame) -> dict[str, Row]:
    """Format a row for each of the measured ``METHODS``."""
    return {
        title: method_cells(rows[rows.method == name]) for name, title in METHODS.items() if name in set(rows.method)
    }


def published_change(table: str, row: str, method: str) -> tuple[str, str]:
    """Format the paper's change of E_warp from its direct edit, and its LPIPS."""
    figures = PUBLISHED.loc[table].loc[row]
    return f"{100 * (figures.e_warp[method] / figures.e_warp['direct'] - 1):+.0f} %", f"{figures.lpips[method]:.3f}"


def edits_table(number: str, rows: pd.DataFrame) -> str:
    """Format Table 1 or 2: each method over all runs, and then our recipe on each edit."""
    rows = with_changes(rows)
    cells = methods_of(rows)
    for method, title in ("ours", "published: the paper"), ("dvp", "published: Deep Video Prior"):
        cells[title] = dict(zip((FLOWS["e_warp"], "LPIPS"), published_change(number, "average", method), strict=True))
    edits = {f"`{edit}`": method_cells(runs) for edit, runs in rows[rows.is_result].groupby("edit")}
    return f"{markdown(f'{rows.job.nunique()} runs', cells)}\n\n{markdown('tempcons, by edit', edits)}"


def comparison_table(rows: pd.DataFrame) -> str:
    """Format each method on one edit of each domain."""
    rows, cells = with_shared_start(rows), dict[str, Row]()
    shown = rows[[method in SHOWN[job.rpartition("-")[2]] for job, method in zip(rows.job, rows.method, strict=True)]]
    for edit, runs in shown.groupby("edit"):
        cells |= {f"`{edit}`: {title}": row for title, row in methods_of(runs).items()}
    return markdown("edit: method", cells)


def ablation_table(rows: pd.DataFrame) -> str:
    """Format Table 3. A recipe or phase that an edit still lacks gets dashes."""
    rows, cells = with_shared_start(rows), {}
    for (edit, domain), runs in rows.groupby(["edit", "domain"]):
        for recipe, phase in product(jobs.RECIPES, jobs.PHASES):
            published = " / ".join(published_change("3", str(domain), phase)) if recipe == "paper" else None
            run = runs[(runs.recipe == recipe) & (runs.phase == phase) & runs.is_result]
            row = method_cells(run) if len(run) else {}
            cells[f"`{edit}`, `{recipe}`, `{phase}`"] = row | {"published E_warp / LPIPS": published}
    return markdown("edit, recipe, phase", cells)


def median_cells(runs: pd.DataFrame) -> Row:
    """Format the medians of one method's runs."""
    medians = runs.median(numeric_only=True).to_frame().T.assign(method=runs.method.iloc[0])
    has_blinks = runs.method.iloc[0] != SOURCE
    return method_cells(medians) | ({"blinks": spread(medians.blinks, 2)} if has_blinks else {})


def cases_table(rows: pd.DataFrame) -> str:
    """Format the median of each method, then the result of each edit, and then its delivered video if there is one."""
    rows = with_changes(rows)
    methods = {title: median_cells(runs) for name, title in METHODS.items() if len(runs := rows[rows.method == name])}
    edits = {f"`{edit}`, `{clip}`": runs for (edit, clip), runs in rows.groupby(["edit", "clip"])}
    tables = [
        markdown(f"median of {rows.job.nunique()} runs", methods),
        markdown("tempcons, by edit", {name: median_cells(runs[runs.is_result]) for name, runs in edits.items()}),
    ]
    if (rows.phase == "full").all():
        scores = pd.DataFrame({name: rows[f"delivered_{name}"] for name in (*FLICKER, *OTHERS)})
        videos = {
            name: delivered_cells(*(scores.loc[runs.index[kind]] for kind in (runs.method == "direct", runs.is_result)))
            for name, runs in edits.items()
        }
        tables.append(markdown("delivered video", videos))
    return "\n\n".join(tables)


def parts_table(rows: pd.DataFrame) -> str:
    """Format the direct edit, and the result of each change to our recipe."""
    rows = with_shared_start(rows)
    groups = {METHODS["direct"]: rows.query("method == 'direct' and part == 'all'")}
    groups |= {title: rows[rows.is_result & (rows.part == part)] for part, (title, *_) in jobs.PARTS.items()}
    cells = {
        title: method_cells(runs) | {"blinks": spread(runs.blinks, 2)} for title, runs in groups.items() if len(runs)
    }
    return markdown(f"seeds: {rows.seed.nunique()}", cells)


def trade_off_table(rows: pd.DataFrame) -> str:
    """Format a row for each setting of the sweep, over its seeds."""
    results = with_shared_start(rows).query("is_result")
    cells = {
        f"`{settings}`": method_cells(runs) | {name: spread(runs[name], 3) for name in ("code_distance", "drift")}
        for settings, runs in results.groupby(results.settings.str.replace(r" ?seed=\d+", "", regex=True))
    }
    return markdown(f"seeds: {rows.seed.nunique()}", cells)


def headline(paper_setting: pd.DataFrame, edits: pd.DataFrame) -> str:
    """Format the README's summary: our result and the strongest control, for both inversions."""
    cells, shown = dict[str, Row](), ("E_lai", "E_long", "sharpness", "blinks")
    for inversion, rows in {"separately": paper_setting, "jointly": edits}.items():
        for method in (MOVED, "smoothed_codes") if len(rows) else ():
            row = median_cells(with_changes(rows)[rows.method == method])
            cells[f"{inversion}, {METHODS[method]}"] = {"E_warp": row[FLOWS["e_warp"]]} | {
                key: row[key] for key in shown
            }
    return markdown("frames inverted, method", cells)


def command(*settings: str) -> str:
    """Return a sweep's command, as a user would type it."""
    return f"python train.py -m {' '.join(settings)} clip.path=CLIP"


def of_cases(name: str, cases: Mapping[str, str], *settings: str) -> Table:
    """Return the table of some edits, each on its clip."""
    return Table(
        name, partial(jobs.case_jobs, cases, settings), cases_table, command("edit=EDIT", shlex.join(settings))
    )


OURS_ALONE = " ".join(f"'{setting}'" for setting in jobs.OURS_ALONE)
ON_REQUEST = (
    *(
        Table(
            name,
            partial(jobs.edit_jobs, name),
            partial(edits_table, name[-1]),
            command(f"experiment={name}", OURS_ALONE),
        )
        for name in jobs.EDITS
    ),
    Table("comparison", jobs.comparison_jobs, comparison_table, command("experiment=table1|table2 edit=EDIT")),
    Table("table3", jobs.ablation_jobs, ablation_table, command("experiment=table3 recipe=tempcons,paper")),
    Table("parts", jobs.part_jobs, parts_table, " ".join(["python train.py -m", *jobs.SKETCH, "seed=0,1,2 SETTINGS"])),
    of_cases("styles", jobs.STYLE_CLIPS, "metrics=all"),
)
TABLES = (
    Table("sweep", jobs.trade_off_jobs, trade_off_table, " ".join(["python train.py -m", *jobs.SKETCH, *jobs.GRID])),
    of_cases("edits", jobs.CASES, *jobs.WITH_CONTROLS),
    of_cases("paper_setting", jobs.CASES, *jobs.SEPARATELY, *jobs.WITH_CONTROLS),
    *(replace(table, in_manual=False) for table in ON_REQUEST),
)
