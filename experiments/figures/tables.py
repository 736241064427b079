"""Formats finished measurements as the Markdown of docs/results.md and the README."""

import json
from collections.abc import Iterable, Mapping, Sequence
from pathlib import Path
from typing import Any

import pandas as pd

from experiments.bench import DISK, HELP, MEMORY, PROCESSOR, UNTIL_VIDEO, WHOLE
from experiments.figures import plan
from experiments.quality import PAIRS, read_pairs
from tempcons.sweep.tables import PAPER

Rows = Mapping[str, Mapping[Any, Any]]

FLICKER = "flicker_1", "flicker_8"
PUBLISHED = PAPER.set_index(["table", "row", "method"]).sort_index()
# The rows of Table 3: the paper's name for each, and the run's phase and stage that have its figures.
ABLATION = {"latent": ("both", "phase1"), "generator": ("generator", "phase2"), "both": ("both", "phase2")}


def markdown(title: str, rows: Rows) -> str:
    """Format rows by name; ``title`` heads the column of names. Floats get two decimals, and missing values a dash."""
    columns = list(dict.fromkeys(column for row in rows.values() for column in row))
    lines = [[title, *columns], ["---", *["---:"] * len(columns)]]
    lines += [[name, *(_cell(row.get(column)) for column in columns)] for name, row in rows.items()]
    return "\n".join(f"| {' | '.join(line)} |" for line in lines)


def _cell(value: Any) -> str:
    return "-" if pd.isna(value) else f"{value:.2f}" if isinstance(value, float) else str(value)


def _metrics(folder: Path) -> dict[str, Any]:
    return json.loads((folder / "metrics.json").read_text(encoding="utf-8"))


def crop_means(folders: Iterable[Path], stage: str = "phase2") -> pd.Series:
    """Average a stage's metrics over runs, with the direct edit's E_warp and the mean relative change from it."""
    rows = pd.DataFrame(run[stage] | {"direct": run["direct"]["e_warp"]} for run in map(_metrics, folders))
    return rows.assign(change=rows["e_warp"] / rows["direct"] - 1).mean(numeric_only=True)


def _error_cell(means: pd.Series) -> str:
    return f"{1e4 * means['e_warp']:.2f} ({means['change']:+.0%}) / {means['lpips']:.3f}"


def _published_cell(table: str, row: str, method: str) -> str:
    errors, distances = (PUBLISHED[column].loc[table, row] for column in ("e_warp", "lpips"))
    change = f" ({errors[method] / errors['direct'] - 1:+.0%})" if "direct" in errors else ""
    return f"{1e4 * errors[method]:.0f}{change} / {distances[method]:.3f}"


def paper_table(out: Path, seeds: Sequence[int], table: str, edits: Sequence[str]) -> str:
    """Format Table 1 or 2."""
    rows = {}
    for name, group in ({edit: [edit] for edit in edits} | {"average": edits}).items():
        means = {
            f"`recipe={recipe}`": crop_means(
                out / plan.paper_run(edit, recipe, "both", seed) for edit in group for seed in seeds
            )
            for recipe in plan.RECIPES
        }
        rows[name] = {
            "direct": 1e4 * means["`recipe=paper`"]["direct"],
            **{column: _error_cell(values) for column, values in means.items()},
            "published: DVP": _published_cell(table, name, "dvp"),
            "published: method": _published_cell(table, name, "ours"),
        }
    rows["sharpness / motion"] = {name: f"{row['sharpness']:.2f} / {row['motion']:.2f}" for name, row in means.items()}
    return markdown("edit", rows)


def ablation_table(out: Path, seeds: Sequence[int]) -> str:
    """Format Table 3."""
    rows: dict[str, dict[str, str]] = {}
    for edit, domain in plan.ABLATED.items():
        for name, (phase, stage) in ABLATION.items():
            row = rows[f"{edit}, {name}"] = {}
            for recipe in plan.RECIPES:
                folders = (out / plan.paper_run(edit, recipe, phase, seed) for seed in seeds)
                row[f"`recipe={recipe}`"] = _error_cell(crop_means(folders, stage))
            row["published"] = _published_cell("3", domain, name)
    return markdown("edit, `phase`", rows)


def whole_table(out: Path) -> str:
    """Format the runs on whole clips; an arrow leads from the direct edit through phase 1 to phase 2."""
    runs = {}
    for clip, (edit, *_) in plan.WHOLE.items():
        metrics = _metrics(out / "whole" / clip)
        stages = {name: metrics[name] for name in ("direct", "phase1", "phase2")}
        runs[f"{clip}, {edit.removeprefix('edit=')}"] = {
            (name, stage): row[name] / stages["direct"][name] - 1 if name == "e_warp" else row[name]
            for name in ("e_warp", "lpips", "sharpness", "followed", "blinks")
            for stage, row in stages.items()
        }
    table = pd.DataFrame(runs, dtype=float).T
    table.loc["median"] = table.median()
    rows = {
        str(name): {
            "E_warp, phase 1": f"{row['e_warp']['phase1']:+.0%}",
            "both": f"{row['e_warp']['phase2']:+.0%}",
            "lpips": f"{row['lpips']['phase2']:.3f}",
            "sharpness": row["sharpness"]["phase2"],
            **{key: " → ".join(map(_cell, row[key].dropna())) or "-" for key in ("followed", "blinks")},
        }
        for name, row in table.iterrows()
    }
    return markdown("clip, style", rows)


def delivered_row(folders: Sequence[Path]) -> dict[str, Any]:
    """Return the medians of runs' delivered videos, with the flicker without and with the phases."""
    direct, result = (
        pd.DataFrame([_metrics(folder)["full_frames"][video] for folder in folders], dtype=float).median()
        for video in ("direct", "result")
    )
    flicker = {name: f"{_cell(direct[name])} → {_cell(result[name])}" for name in FLICKER}
    return flicker | {name: result[name] for name in ("weakest", "lip_sync", "lip_motion", "sharpness")}


def delivered_table(title: str, groups: Mapping[str, Sequence[Path]]) -> str:
    """Format a row for each group of runs, and one for all runs."""
    groups = {**groups, "median": [folder for group in groups.values() for folder in group]}
    return markdown(title, {name: delivered_row(group) for name, group in groups.items()})


def published_rows(out: Path) -> Rows:
    """Return the scores of our videos and the published ones."""
    rows = {}
    for clip in plan.PUBLISHED:
        videos = _metrics(max((out / "published" / clip).glob("*/*/metrics.json")).parent)["videos"]
        source = videos.pop("source")
        for name, video in videos.items():
            row = {column: video[column] for column in (*FLICKER, "change", "weakest", "lip_sync", "sharpness")}
            rows[f"{clip}, {name}"] = row | {"E_warp": f"{video['e_warp'] / source['e_warp'] - 1:+.0%}"}
    return rows


def steady_table(out: Path) -> str:
    """Format the comparison of deflickering methods."""
    rows: dict[str, Any] = {}
    for clip in plan.FOREIGN_EDITS:
        table = pd.read_csv(out / "steady" / clip / "table.csv", index_col=0)
        table[["e_warp", "e_long"]] *= 1e4
        rows |= {f"{clip}, {name}": row for name, row in table.to_dict("index").items()}
    return markdown("clip, video", rows)


def speed_tables(out: Path) -> dict[str, str]:
    """Format the times of runs and of filters."""
    tables = {path.parent.name: pd.read_csv(path, index_col=0) for path in out.glob("speed/*/table.csv")}
    runs = {}
    for name, settings in plan.TIMED_RUNS.items():
        seconds = tables.pop(name)["seconds"]
        parts = {"inversion": ["rough_codes", "codes", "invert"], "phases": ["target", "phase1", "phase2"]}
        parts |= {total: [total] for total in (UNTIL_VIDEO, WHOLE, PROCESSOR, MEMORY, DISK) if total in seconds}
        row = {part: round(seconds[stages].sum()) for part, stages in parts.items()}
        runs[f"`{' '.join(['train.py', *settings])}`"] = row
    runs[f"`train.py {HELP}`"] = {WHOLE: seconds[HELP]}
    filters = {
        name: {
            "seconds": f"{table['apply'][WHOLE]:.1f}",
            "transcodes": f"{table['ratio'][WHOLE]:.1f}",
            MEMORY: round(table["apply"][MEMORY]),
        }
        for name, table in sorted(tables.items())
    }
    return {"runs": markdown("seconds", runs), "filters": markdown("edit", filters)}


def headline(published: Rows, style_runs: Sequence[Path]) -> str:
    """Format the README's summary."""
    rows = {
        name: {clip: published[f"{clip}, {video}"]["flicker_1"] for clip in plan.PUBLISHED}
        for name, video in (("tempcons", "tempcons"), ("the paper's published videos", "paper"))
    }
    styles = f"Styles, without → with the two phases: {delivered_row(style_runs)['flicker_1']}"
    method = f"median of {len(style_runs)} runs of {plan.STYLE_FRAMES} frames"
    return f"{markdown('flicker; the source has 1', rows)}\n\n{styles} ({method})."


def make_tables(out: Path, scale: plan.Scale) -> dict[str, str]:
    """Return the contents of the pages' blocks, by name."""
    styles = {style: [out / "styles" / f"{clip}-{style}" for clip in scale.style_clips] for style in plan.STYLES}
    people = {name: [out / "people" / name] for name in read_pairs(PAIRS)}
    held_out = {name: people.pop(name) for name in list(people) if name.partition("-")[0] in plan.HELD_OUT}
    published = published_rows(out)
    keyframes = {name: pd.read_csv(out / name / "scores.csv", index_col=0) for name in ("keyframes", "restyled")}
    return {
        "headline": headline(published, [run for runs in styles.values() for run in runs]),
        "table1": paper_table(out, scale.seeds, "1", plan.STYLES),
        "table2": paper_table(out, scale.seeds, "2", plan.IN_DOMAIN),
        "table3": ablation_table(out, scale.seeds),
        "published": markdown("clip, video", published),
        "styles": delivered_table("style", styles),
        "people": delivered_table("clip-edit", people),
        "held_out": delivered_table("held out", held_out),
        **{
            name: markdown("clip", {str(clip): row.to_dict() for clip, row in table.iterrows()})
            for name, table in keyframes.items()
        },
        "steady": steady_table(out),
        **speed_tables(out),
    }
