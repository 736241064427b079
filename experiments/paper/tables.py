"""Formats the tables of the method, next to the paper's published figures."""

from functools import partial
from itertools import product

import pandas as pd

from experiments.benchmarks.delivered import FLICKER, OTHERS, delivered_cells
from experiments.paper import jobs
from experiments.table import Row, Table, cell, markdown
from tempcons.errors import InputError
from tempcons.run.baselines.control_names import SOURCE
from tempcons.run.sweep.tables import PAPER

PUBLISHED = PAPER.set_index(["table", "row", "method"]).sort_index()
METHODS = {
    "direct": "direct edit",
    SOURCE: "the source, without an edit",
    "smoothed_codes": "control: smoothed codes",
    "flow_warped_mean": "control: mean along the flow",
    "target_alone": "the target alone",
    "dvp": "Deep Video Prior",
    "recipe_paper": "`recipe=paper`",
    "phase2": "**tempcons**",
}
# Every job of the comparison also measures our recipe and the controls. The table takes only these rows from it.
SHOWN = {"tempcons": list(METHODS), "paper": ["recipe_paper"], "dvp": ["dvp"]}
FLOWS = {"e_warp": "E_warp, DIS", "e_warp_2": "E_warp, Farneback"}
ERRORS = FLOWS | {"e_warp_lai2018": "E_lai", "e_long": "E_long"}
KEPT = {"followed": "followed", "sharpness": "sharpness", "coarse_detail": "coarse detail"}
DOMAINS = {"1": "styles", "2": "edits of the codes"}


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
    edits = {f"`{edit}`": method_cells(runs) for edit, runs in rows[rows.method == "phase2"].groupby("edit")}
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
        for recipe, phase in product(jobs.RECIPES, jobs.RESULTS):
            published = " / ".join(published_change("3", str(domain), phase)) if recipe == "paper" else None
            run = runs[(runs.recipe == recipe) & (runs.phase == phase) & (runs.method == jobs.RESULTS[phase])]
            row = method_cells(run) if len(run) else {}
            cells[f"`{edit}`, `{recipe}`, `{phase}`"] = row | {"published E_warp / LPIPS": published}
    return markdown("edit, recipe, phase", cells)


def paper_setting_table(rows: pd.DataFrame) -> str:
    """Format both recipes and the controls. E_long is left out, because the recipes choose different anchors."""
    rows = with_shared_start(rows.drop(columns="e_long"))
    papers = rows.query("recipe == 'paper' and method == 'phase2'").assign(method="recipe_paper")
    cells = methods_of(pd.concat([rows[rows.recipe == "tempcons"], papers]))
    published = dict(zip((FLOWS["e_warp"], "LPIPS"), published_change("1", "average", "ours"), strict=True))
    return markdown(f"seeds: {rows.seed.nunique()}", cells | {"published: the paper, all styles": published})


def parts_table(rows: pd.DataFrame) -> str:
    """Format the direct edit, and the result of each change to our recipe."""
    rows = with_shared_start(rows)
    groups = {METHODS["direct"]: rows.query("method == 'direct' and part == 'all'")}
    groups |= {title: rows[(rows.method == "phase2") & (rows.part == part)] for part, (title, *_) in jobs.PARTS.items()}
    cells = {
        title: method_cells(runs) | {"blinks": spread(runs.blinks, 2)} for title, runs in groups.items() if len(runs)
    }
    return markdown(f"seeds: {rows.seed.nunique()}", cells)


def trade_off_table(rows: pd.DataFrame) -> str:
    """Format a row for each setting of the sweep, over its seeds."""
    results = with_shared_start(rows).query("method == 'phase2'")
    cells = {
        f"`{settings}`": method_cells(runs) | {name: spread(runs[name], 3) for name in ("code_distance", "drift")}
        for settings, runs in results.groupby(results.settings.str.replace(r" ?seed=\d+", "", regex=True))
    }
    return markdown(f"seeds: {rows.seed.nunique()}", cells)


def styles_table(rows: pd.DataFrame) -> str:
    """Format each style's crops, from the direct edit through phase 1 to phase 2, and then its delivered video."""
    rows, crops, videos = with_changes(rows), {}, {}
    groups = {f"`{edit}`, `{clip}`": runs for (edit, clip), runs in rows.groupby(["edit", "clip"])}
    for name, runs in (groups | {"median": rows}).items():
        stages = runs.groupby("method").median(numeric_only=True)
        crops[name] = {
            "E_warp, phase 1": f"{100 * stages.e_warp_change['phase1']:+.0f} %",
            "E_warp, both phases": f"{100 * stages.e_warp_change['phase2']:+.0f} %",
            "E_lai, both phases": f"{100 * stages.e_warp_lai2018_change['phase2']:+.0f} %",
            "LPIPS": f"{stages.lpips['phase2']:.3f}",
            "sharpness": stages.sharpness["phase2"],
            "coarse detail": stages.coarse_detail["phase2"],
            **{key: " → ".join(map(cell, stages[key].dropna())) or "-" for key in ("followed", "blinks")},
        }
        scores = pd.DataFrame({name: runs[f"delivered_{name}"] for name in (*FLICKER, *OTHERS)})
        videos[name] = delivered_cells(scores[runs.method == "direct"], scores[runs.method == "phase2"])
    return f"{markdown('crops', crops)}\n\n{markdown('delivered video', videos)}"


def headline(table1: pd.DataFrame, table2: pd.DataFrame) -> str:
    """Format the README's summary of Tables 1 and 2."""
    cells = dict[str, Row]()
    for (number, domain), rows in zip(DOMAINS.items(), (table1, table2), strict=True):
        if rows.empty:
            continue
        means = with_changes(rows).groupby("method").mean(numeric_only=True)
        for method in "phase2", "smoothed_codes", "flow_warped_mean":
            cells[f"{domain}, {METHODS[method]}"] = {
                "E_warp": f"{100 * means.e_warp_change[method]:+.0f} %",
                "E_lai": f"{100 * means.e_warp_lai2018_change[method]:+.0f} %",
                "LPIPS": f"{means.lpips[method]:.3f}",
                **{title: means[name][method] for name, title in KEPT.items()},
            }
        change, distance = published_change(number, "average", "ours")
        cells[f"{domain}, published in the paper"] = {"E_warp": change, "LPIPS": distance}
    return markdown("kind of edit, method", cells)


def command(*settings: str) -> str:
    """Return a sweep's command, as a user would type it."""
    return f"python train.py -m {' '.join(settings)} clip.path=CLIP"


OURS_ALONE = " ".join(f"'{setting}'" for setting in jobs.OURS_ALONE)
TABLES = (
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
    Table("paper_setting", jobs.paper_setting_jobs, paper_setting_table, command("experiment=paper_setting")),
    Table("sweep", jobs.trade_off_jobs, trade_off_table, " ".join(["python train.py -m", *jobs.SKETCH, *jobs.GRID])),
    Table("parts", jobs.part_jobs, parts_table, " ".join(["python train.py -m", *jobs.SKETCH, "seed=0,1,2 SETTINGS"])),
    Table("styles", jobs.style_jobs, styles_table, "python train.py edit=STYLE metrics=all clip.path=CLIP"),
)
