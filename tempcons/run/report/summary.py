"""The last screen of a run: the few numbers that say what the phases gained, and what that cost."""

from tempcons.consistency.edited_video import MOVED, STAGES
from tempcons.consistency.metrics.ewarp import safe_ratio
from tempcons.run.metrics.columns import columns_of
from tempcons.run.metrics.identity import IDENTITY
from tempcons.run.metrics.table import format_change, print_table
from tempcons.run.report.report import Run

GAINS = {"e_warp": "along the video's own motion", "e_warp_lai2018": "along the source's motion"}
COSTS = {"sharpness": "fine detail", "coarse_detail": "coarse detail", "motion": "amount of motion"}


def print_metrics(run: Run) -> None:
    """Print the result's changes from the direct edit.

    A run prints its whole table instead if it has no result to compare, or if the user asked for more rows or columns.
    """
    rows, direct, result = run.summaries, run.summaries["direct"], run.result
    has_extras = rows.keys() - STAGES or direct.keys() & IDENTITY
    if has_extras or len(rows) == 1 or "lpips" not in result:
        print_table(run.title, rows, columns_of(rows), baseline="direct")
        return
    print(f"\n{run.title}: changes from the frame-by-frame edit\n\nflicker (lower is better)")
    for key, label in GAINS.items():
        _print_change(label, key, result.get(key), direct.get(key))
        if MOVED in rows:
            phase = list(run.videos)[-2]
            _print_change("  before the motion step", f"{phase}/{key}", rows[phase].get(key), direct.get(key))
    if run.full:
        _print_change(
            "in the delivered video", "flicker_1", *(run.face[name]["flicker_1"] for name in ("result", "direct"))
        )
    print("cost (nearer to 0 is better)")
    for key, label in COSTS.items():
        _print_change(label, key, result.get(key), direct.get(key))
    _print_line("change of the picture", "lpips", f"{result['lpips']:.3f}")
    if run.are_references:
        print("All but flicker_1 compare a few reference frames. phase=both measures neighbouring frames.")
    print()


def _print_change(label: str, key: str, value: float | None, before: float | None) -> None:
    if (ratio := safe_ratio(value, before)) is not None:
        _print_line(label, key, format_change(ratio))


def _print_line(label: str, key: str, text: str) -> None:
    print(f"  {label:<30}{text:>6}   {key}")
