"""Folders of finished sweeps, without running one."""

import json
import re
from pathlib import Path

import pandas as pd
import yaml
from sweep_app import write_results
from videos import moving_square

from tempcons.base.cache import write_json
from tempcons.base.frames import Frames
from tempcons.run.sweep.results import read_jobs, read_metrics
from tempcons.run.sweep.tables import jobs_table
from tempcons.video.write import VideoSettings, write_video

FPS = 12.5


def write_job(run: Path, *overrides: str, alpha: float = 0.1) -> Path:
    """What a finished job leaves, but for its videos; larger values of ``alpha`` flicker less."""
    given = dict(override.split("=") for override in overrides)
    edit = given.get("edit", "smile")
    config = {
        "edit": {"name": edit, "mobile": {"kind": "generator" if edit.startswith("nada_") else "direction"}},
        "phase": given.get("phase", "both"),
        "clip": {"path": given.get("clip.path", "talk.mp4")},
        "seed": int(given.get("seed", 0)),
    }
    (run / "config").mkdir(parents=True)
    (run / "config" / "config.yaml").write_text(yaml.safe_dump(config), encoding="utf-8")
    (run / "config" / "overrides.yaml").write_text(yaml.safe_dump(list(overrides)), encoding="utf-8")
    lambda_r = float(given.get("lambda_r", 1))
    alpha = float(given.get("alpha", alpha))
    metrics = write_results(run, lambda_r, alpha, config["phase"])
    write_json(run / "status.json", {"state": "done", "metrics": metrics})
    return run


def sweep_of(folder: Path, errors: dict[str, list]) -> pd.DataFrame:
    """Write jobs with these E_warp in 1e-4, by settings and seed, and return their table. None is a failed job."""
    for index, (settings, values) in enumerate(errors.items()):
        for seed, value in enumerate(values):
            run = write_job(folder / f"job{index}{seed}", *settings.split(), f"seed={seed}")
            if value is None:
                write_json(run / "status.json", {"state": "failed", "error": "no face"})
                continue
            document = json.loads((run / "metrics.json").read_bytes())
            document["phase2"] |= {"e_warp": value * 1e-4, "e_warp_lai2018": value * 2e-4}
            write_json(run / "metrics.json", document)
    return jobs_table(read_jobs(folder), read_metrics(folder)).sort_values("job")


def write_sweep(folder: Path) -> Path:
    """Four finished jobs with videos and pages, and one that failed."""
    for at, (lambda_r, alpha) in enumerate([(0.5, 0.04), (0.5, 0.12), (3, 0.04), (3, 0.12)]):
        run = write_job(folder / f"job{at}", f"lambda_r={lambda_r}", f"alpha={alpha}")
        for name, blue in (("direct", 200), ("phase2", 20 * at)):
            frames = moving_square(16)
            frames[..., 2] = blue
            write_video(run / f"{name}.mp4", Frames(frames), VideoSettings(FPS, crf=4))
        (run / "report.html").write_text(f"<!doctype html><title>{lambda_r} {alpha}</title>", encoding="utf-8")
    failed = write_job(folder / "job4", "lambda_r=9", "alpha=1")
    write_json(failed / "status.json", {"state": "failed", "error": "clip: no such file <i>"})
    return folder


def plain(markdown: str) -> str:
    """Return a table without its arrows and its bold type."""
    return re.sub(r"\*\*| (↓|↑|→1)", "", markdown)
