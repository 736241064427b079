"""Which metrics a table shows, and how it writes their headings and values."""

from dataclasses import dataclass
from typing import Self

import numpy as np
import pandas as pd

from tempcons.base.settings.quoting import CLIP
from tempcons.run.metrics.table import decimals_for
from tempcons.run.sweep.results import GAINS, PERCENTAGES, RECONSTRUCTION

# The metrics that tables show, in their order. A CSV file has all METRIC_COLUMNS.
SHOWN = ["e_warp", *GAINS, "change", "e_warp_lai2018", "change_lai2018", "lpips", "sharpness", "coarse_detail"]
SHOWN += ["motion", "drift", "code_distance", "followed", "blinks", "e_long", "e_warp_2"]
HEADINGS = {"e_warp_lai2018": "E_lai", "change_lai2018": "E_lai change", "coarse_detail": "coarse detail"}
HEADINGS |= {"change_before_motion": "before motion", "change_with_motion": "with motion"}
HEADINGS |= {"reconstruction_psnr": "reconstruction PSNR", "reconstruction_lpips": "reconstruction LPIPS"}
PERCENT, ERROR_UNIT = "%", "e-4"
SCALES = {PERCENT: 100.0, ERROR_UNIT: 1e4, "": 1.0}


def measured_columns(table: pd.DataFrame) -> list[str]:
    """Return the metrics to show, without those that no row has. Several clips also show their reconstruction."""
    shown = SHOWN + RECONSTRUCTION if CLIP in table else SHOWN
    return [name for name in shown if name in table and table[name].notna().any()]


def heading_of(name: str) -> str:
    """Return the heading of a column."""
    return HEADINGS.get(name, name)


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
