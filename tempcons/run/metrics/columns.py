"""The optional columns of a run's table, and its values per frame as CSV."""

from collections.abc import Mapping
from typing import Any

import pandas as pd

from tempcons.consistency.metrics.evaluate import VideoMetrics
from tempcons.run.metrics.identity import IDENTITY
from tempcons.run.metrics.kept_motion import KEPT_MOTION
from tempcons.run.metrics.table import COLUMNS


def columns_of(rows: Mapping[str, Mapping[str, Any]]) -> list[str]:
    """Return the standard columns, plus those of kept motion, the phases' changes and identity, if measured."""
    optional = *KEPT_MOTION, "code_distance", "drift", *IDENTITY
    has_source = any(row.get("e_warp_lai2018") is not None for row in rows.values())
    standard = [name for name in COLUMNS if has_source or name != "e_warp_lai2018"]
    return [*standard, *(name for name in optional if any(name in row for row in rows.values()))]


def per_frame_csv(measured: Mapping[str, VideoMetrics]) -> bytes:
    """Return the per-frame values of several videos as CSV."""
    rows = [{"variant": name, **row} for name, metrics in measured.items() for row in metrics.per_frame]
    text: str = pd.DataFrame(rows).to_csv(index=False, lineterminator="\r\n")
    return text.encode()
