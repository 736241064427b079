"""The controls' keys in ``metrics.json``. This module can be imported without PyTorch."""

TRIVIAL, TARGET, SOURCE = ("smoothed_codes", "flow_warped_mean"), "target_alone", "source_alone"
WARP = "warp_alone"
CONTROLS = *TRIVIAL, WARP, TARGET, SOURCE
