"""The controls' keys in ``metrics.json``. This module can be imported without PyTorch."""

from tempcons.consistency.stage_names import SOURCE, WARP

TRIVIAL = ("smoothed_codes", "flow_warped_mean")
TARGET = "target_alone"
CONTROLS = *TRIVIAL, WARP, TARGET, SOURCE
