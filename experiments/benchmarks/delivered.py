"""Reads what a run has measured of its delivered video, and formats it."""

import json
from pathlib import Path
from typing import Any

import pandas as pd

from experiments.table import Row, cell

FLICKER, OTHERS = ("flicker_1", "flicker_8"), ("weakest", "lip_sync", "lip_motion", "sharpness")


def delivered_scores(run: Path) -> dict[str, Row]:
    """Return the scores of a run's video without the phases ("direct"), and with them ("result")."""
    videos = json.loads((run / "metrics.json").read_text(encoding="utf-8"))["full_frames"]
    return {video: {name: videos[video][name] for name in (*FLICKER, *OTHERS)} for video in ("direct", "result")}


def delivered_cells(direct: pd.DataFrame, result: pd.DataFrame) -> dict[str, Any]:
    """Return the medians of runs' scores, with the flicker without and with the phases."""
    flicker = {name: f"{cell(direct[name].median())} → {cell(result[name].median())}" for name in FLICKER}
    return flicker | {name: result[name].median() for name in OTHERS}
