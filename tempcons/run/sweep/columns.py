"""Which metrics a table shows, and how it writes their headings and values."""

import math
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace
from typing import Self

import numpy as np
import pandas as pd

from tempcons.base.settings.quoting import CLIP
from tempcons.run.metrics.table import decimals_for
from tempcons.run.sweep.results import GAINS, PERCENTAGES, RECONSTRUCTION
from tempcons.run.sweep.sections import Aim, Section

# The metrics that tables show, in their order. A CSV file has all METRIC_COLUMNS.
SHOWN = ["e_warp", *GAINS, "change", "e_warp_lai2018", "change_lai2018", "lpips", "sharpness", "coarse_detail"]
SHOWN += ["motion", "drift", "code_distance", "followed", "lip_motion", "blinks", "e_long", "e_warp_2"]
HEADINGS = {"e_warp_lai2018": "E_lai", "change_lai2018": "E_lai change", "coarse_detail": "coarse detail"}
HEADINGS |= {"change_before_motion": "before motion", "change_with_motion": "with motion"}
HEADINGS |= {"reconstruction_psnr": "reconstruction PSNR", "reconstruction_lpips": "reconstruction LPIPS"}
# Which values are better. That can't be said of the other metrics, such as how far an edit changes the face.
AIMS = dict.fromkeys(("e_warp", "e_warp_2", "e_warp_lai2018", "e_long", *PERCENTAGES), Aim.LOW)
AIMS |= dict.fromkeys(("lpips", "drift", "reconstruction_lpips", "flicker_1", "flicker_8"), Aim.LOW)
AIMS |= dict.fromkeys(("reconstruction_psnr", "weakest", "lip_sync"), Aim.HIGH)
AIMS |= dict.fromkeys(("sharpness", "coarse_detail", "followed", "lip_motion", "blinks"), Aim.ONE)
AIMS |= dict.fromkeys(("tl_id", "tg_id"), Aim.ONE)
PERCENT, ERROR_UNIT = "%", "e-4"
SCALES = {PERCENT: 100.0, ERROR_UNIT: 1e4, "": 1.0}


def measured_columns(table: pd.DataFrame) -> list[str]:
    """Return the metrics to show, without those that no row has. Several clips also show their reconstruction."""
    shown = SHOWN + RECONSTRUCTION if CLIP in table else SHOWN
    return [name for name in shown if name in table and table[name].notna().any()]


def heading_of(name: str) -> str:
    """Return the heading of a column."""
    return HEADINGS.get(name, name)


def with_best(section: Section, means: pd.DataFrame, groups: Iterable[Sequence[int]]) -> Section:
    """Give a table its arrows, and mark the best values. Those that are written alike are equally good.

    Args:
        means: the figures of the table's rows, by metric.
        groups: the positions of the rows that can be compared with each other. A row in no group is never the best.
    """
    groups = list(groups)
    aims = {}
    best: dict[str, list[int]] = {}
    for metric in (str(name) for name in means if name in AIMS):
        heading = heading_of(metric)
        aims[heading] = AIMS[metric]
        costs = AIMS[metric].cost(means[metric]).to_list()
        texts = [text.lstrip("(").partition(" ±")[0] for text in section.values[heading]]
        best[heading] = []
        for group in groups:
            rows = [row for row in group if not math.isnan(costs[row])]
            if len({texts[row] for row in rows}) > 1:
                lowest = texts[min(rows, key=costs.__getitem__)]
                best[heading] += [row for row in rows if texts[row] == lowest]
    return replace(section, aims=aims, best=best)


@dataclass(frozen=True)
class Notation:
    """The unit and the decimals that all cells of a column share."""

    unit: str = PERCENT
    decimals: int = 0  # a mean of several percentages has one more

    @classmethod
    def of(cls, column: pd.Series) -> Self:
        """Choose the notation of a metric by its name, and by its values in all jobs."""
        if column.name in PERCENTAGES:
            return cls()
        if column.name == "reconstruction_psnr":
            return cls("", 1)
        unit = ERROR_UNIT if str(column.name).startswith("e_") else ""
        return cls(unit, max(decimals_for(SCALES[unit] * column.dropna()), 2 if unit else 3))

    def format(self, values: pd.Series, sign: str = "") -> str:
        """Format the mean of the known values, and the sample standard deviation if there are several.

        Args:
            sign: "+" also writes the sign of a positive mean. Percentages always have it.
        """
        known = values.to_numpy(dtype=float)
        known = known[~np.isnan(known)]
        if not len(known):
            return "-"
        decimals = self.decimals
        if self.unit == PERCENT:
            decimals += len(known) > 1
            sign = "+"
        scale = SCALES[self.unit]
        mean = f"{scale * known.mean():{sign}.{decimals}f}"
        if len(known) == 1:
            return mean + self.unit
        spread = f"{mean} ± {scale * known.std(ddof=1):.{decimals}f}"
        return f"({spread}){self.unit}" if self.unit == ERROR_UNIT else spread + self.unit
