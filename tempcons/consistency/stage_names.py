"""The names of the videos that the method measures, and which of them compare like with like."""

from collections.abc import Collection

MOVED = "moved"  # the result of the motion step
STAGES = ("direct", "phase1", "phase2", MOVED)  # the renderings, in the order in which they are made
WARP = "warp_alone"  # the direct edit with the motion step
SOURCE = "source_alone"  # the frames without the edit
FROZEN = "frozen"
STILL = (FROZEN, "damped")  # a baseline may have one of these names, in a run without the optional controls
TRIVIAL = ("smoothed_codes", "flow_warped_mean", *STILL)
TARGET = "target_alone"
CONTROLS = *TRIVIAL, WARP, TARGET, SOURCE  # the controls' keys in ``metrics.json``
COMPARISONS = {"before_motion": "before the motion step", "with_motion": "with the motion step on both sides"}


def compared_videos(measured: Collection[str]) -> dict[str, tuple[str, str]]:
    """Return the video without the phases and the one with them, for those ``COMPARISONS`` that were measured.

    E_warp rewards a frozen video, and the motion step restores motion. So what the phases gain shows only between two
    videos that both have that step, or that both lack it.
    """
    last_phase = "phase2" if "phase2" in measured else "phase1"
    pairs = {"before_motion": ("direct", last_phase), "with_motion": (WARP, MOVED)}
    return {name: pair for name, pair in pairs.items() if set(pair) <= set(measured)}
