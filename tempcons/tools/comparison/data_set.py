"""``tempcons compare`` on a data set: scores each clip, and compares the methods as a sweep's table does."""

import logging
from collections.abc import Mapping, Sequence
from dataclasses import replace
from pathlib import Path

import pandas as pd

from tempcons.base.settings.quoting import CLIP
from tempcons.errors import AmbiguousFaceError, FaceChoiceError, InputError
from tempcons.run.config import Config
from tempcons.run.metrics.identity import IDENTITY
from tempcons.run.report.report import FULL_COLUMNS
from tempcons.run.sweep.rivals import Rivals, relative_errors
from tempcons.run.sweep.sections import Section
from tempcons.run.sweep.summary import describe_gaps
from tempcons.run.sweep.variants import Variant, without_gaps
from tempcons.tools.comparison.inputs import SOURCE, Sample
from tempcons.tools.comparison.run import run

log = logging.getLogger(__name__)

METRICS = (*FULL_COLUMNS, *IDENTITY)
RENAMED = {"change": "face_change"}  # in a sweep's table, "change" is that of E_warp


def score_clips(config: Config, samples: Sequence[Sample], folder: Path) -> tuple[pd.DataFrame, list[str]]:
    """Score each clip's edits, and write its report into a subfolder. A clip that fails doesn't stop the others.

    Returns:
        A row with the metrics of each video, and the names of the clips that failed.

    Raises:
        TempconsError: all clips failed, or a setting is wrong.
    """
    rows = []
    failed = []
    for number, sample in enumerate(samples, 1):
        log.info("compare: %s, clip %d of %d", sample.name, number, len(samples))
        of_clip = replace(config, clip=replace(config.clip, path=sample.source))
        try:
            videos = run(of_clip, sample.edits, folder / "clips" / sample.name)
        except (InputError, FaceChoiceError, AmbiguousFaceError) as error:
            log.error("%s failed: %s", sample.name, error)
            failed.append(sample.name)
        else:
            rows += [{CLIP: sample.source, "method": method, **metrics} for method, metrics in videos.items()]
    if not rows:
        raise InputError("compare", f"all {len(samples)} clips failed", "correct the errors above")
    return pd.DataFrame(rows), failed


def summarise_clips(table: pd.DataFrame, failed: Sequence[str], winner: str) -> list[Section]:
    """Return the means of the methods over the clips in :func:`score_clips`, and the wins of one of them."""
    measured = table.filter(METRICS).astype(float).dropna(how="all", axis=1).rename(columns=RENAMED)
    metrics = list(measured)
    rows = relative_errors(measured.assign(job=table[CLIP], method=table.method), SOURCE)
    by_method: Mapping[str, pd.DataFrame] = {str(name): part for name, part in rows.groupby("method", sort=False)}
    variants = without_gaps([Variant({}, [], part.set_index("job")[metrics], "clip") for part in by_method.values()])
    warnings = [f"Left out of all rows, because they failed: {'; '.join(failed)}."] if failed else []
    rivals = Rivals(dict(zip(by_method, variants, strict=True)), rows, metrics)
    titles = {method: method for method in by_method}
    return rivals.sections("The face in the full frames", titles, winner, warnings + describe_gaps(variants, metrics))
