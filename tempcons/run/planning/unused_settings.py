"""Compares the typed settings of an edit with those that its editors and its layers read."""

import logging
from collections.abc import Collection, Sequence

from tempcons.base.settings.argument import is_within
from tempcons.base.settings.per_person import SHARED
from tempcons.editing.config import TIMES, EditConfig
from tempcons.faces.attributes import TAKE_OFF
from tempcons.run.planning.plan import PlannedLayer

log = logging.getLogger(__name__)

# Settings that only one kind of layer reads.
LAYER_OF = {"surface": "surface", "tinted": "accessory", "protected_region": "replacement"}


def warn_of_unused_edit(
    typed: Collection[str], edit: EditConfig, layers: Sequence[PlannedLayer], composites: bool
) -> None:
    """Log a warning for each typed setting of an edit that neither its parts nor its layers read.

    Args:
        typed: dotted names. Those that don't belong to the edit are ignored.
        composites: the run writes the whole video or photo.
    """
    kinds = {layer.spec.kind for layer in layers if layer.spec.domain == "in"} if composites else set()
    conditions: dict[tuple[str, ...], object] = {
        **{(name,): kind in kinds for name, kind in LAYER_OF.items()},
        ("layer", "retouch", "check_result"): kinds,
        ("reversed_layer",): kinds and any(part.strength < 0 for part in edit.parts),
        TIMES: composites,
        ("fade",): edit.span.start_s is not None or edit.span.end_s is not None,
        ("force",): any(part.name in TAKE_OFF for layer in layers for part in layer.edit.parts),
    }
    read = {"stack", *SHARED, *(name for part in edit.parts for name in part.read)}
    read -= {name for names, is_read in conditions.items() if not is_read for name in names}
    for name in typed:
        if name.startswith("edit.") and not is_within(name.removeprefix("edit."), *read):
            log.warning("%s has no effect: in this run, %s doesn't read it", name, edit.name)
