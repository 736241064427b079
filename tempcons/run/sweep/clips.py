"""Which clips the rows of a table have in common. Clips differ far more than settings, so means need the same ones."""

from collections.abc import Collection, Iterable

import pandas as pd

from tempcons.base.settings.argument import is_within
from tempcons.base.settings.quoting import CLIP

OF_ONE_CLIP = ("clip", "align", "anchor", "codes")  # settings that a user may choose for each clip


def clip_columns(jobs: pd.DataFrame) -> list[str]:
    """Return the column that names the clip, and then those with one value for each clip, such as its first frame.

    The list is empty if the clip isn't among the settings that differ.
    """
    clip = next((name for name in (CLIP, "clip") if name in jobs), None)
    if clip is None:
        return []
    others = [name for name in jobs if name != clip and is_within(name, *OF_ONE_CLIP)]
    return [clip, *(name for name in others if jobs.groupby(clip)[name].nunique(dropna=False).max() == 1)]


def common_clips(rows: pd.DataFrame, settings: list[str], clip: str) -> list[str]:
    """Return those values of the column ``clip`` that occur with every combination of the ``settings``."""
    combinations = len(rows.drop_duplicates(settings)) if settings else 1
    counts = rows.drop_duplicates([*settings, clip])[clip].value_counts(sort=False)
    return list(counts.index[counts == combinations])


def describe_left_out(clips: Iterable[str], kept: Collection[str], of: str = "all rows") -> list[str]:
    """Return a sentence that names the clips that aren't ``kept``, if there are any."""
    left_out = [clip for clip in dict.fromkeys(clips) if clip not in kept]
    return [f"Left out of {of}, because a job failed or is missing: {'; '.join(left_out)}."] if left_out else []


def describe_earlier_clips(clips: Collection[str]) -> list[str]:
    """Return a sentence that names the clips that a sweep's latest command doesn't have, if there are any."""
    text = f"Left out, because the latest command doesn't have them: {'; '.join(clips)}. --all-clips adds them."
    return [text] if clips else []


def describe_differences(jobs: pd.DataFrame, clip: str, names: Iterable[str]) -> list[str]:
    """Return a sentence for each of these settings that differs between the clips, whose means would hide that."""
    sentences = []
    for name in names:
        values = jobs.drop_duplicates(clip).set_index(clip)[name].fillna("default")
        if name != "clip" and values.nunique() > 1:  # that group's option is only another name of the clip
            listed = "; ".join(f"{value} for {path}" for path, value in values.items())
            sentences.append(f"The clips differ in {name}: {listed}.")
    return sentences
