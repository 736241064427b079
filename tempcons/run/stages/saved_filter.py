"""Save a run's edit as a filter next to its video."""

import logging
from collections.abc import Iterable, Mapping
from pathlib import Path
from typing import Any

from tempcons.compositing.filter import Filter
from tempcons.compositing.filter_file import MAX_LAYERS, SUFFIX, save_filter
from tempcons.compositing.layer import Layer

log = logging.getLogger(__name__)


def save_run_filter(
    folder: Path, name: str, baked: tuple[Layer, ...] | None, weights: Iterable[Mapping[str, Any]]
) -> dict[str, Path]:
    """Write layers as a filter, or log why they can't be one; None stands for the generator's pixels.

    Args:
        weights: the records of the run's networks, with their licences.

    Returns:
        ``{"filter": path}``, or an empty dict if no filter was written.
    """
    if baked is None:
        log.info("filter: %s can't be saved as a filter, as it needs the generator's pixels for each video", name)
        return {}
    if len(baked) > MAX_LAYERS:
        log.info("filter: %s can't be saved as a filter, as it has more than %d layers", name, MAX_LAYERS)
        return {}
    licences = {record["name"]: record["licence"] for record in weights}
    path = save_filter(folder / f"filter{SUFFIX}", Filter(name, baked, licences, commercial_use=False))
    log.info("filter: %s; tempcons apply puts it on other videos", path)
    return {"filter": path}
