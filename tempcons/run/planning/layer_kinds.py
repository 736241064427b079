"""Which kind of layer an edit becomes. That is known before the clip is read."""

from tempcons.compositing.settings import LayerKind, StitchConfig
from tempcons.editing.config import EditConfig
from tempcons.editing.sentences.scope import scope_of

# These layers average their reference frames, so their phases need fewer steps.
ON_MESH: tuple[LayerKind, ...] = ("surface", "accessory")


def layer_kind(part: EditConfig, stitch: StitchConfig) -> LayerKind:
    """Return the kind of layer that is made from the generator's images of a single in-domain edit."""
    kind = _own_kind(part)
    has_region = kind == "surface" and stitch.region != "face"  # the user wants the generator's pixels there
    return "replacement" if has_region else kind


def _own_kind(part: EditConfig) -> LayerKind:
    source = part.single
    requested = (part.reversed_layer if part.strength < 0 else None) or part.layer
    if requested is None:
        adds_glasses = source.part == "eyes" and part.total_strength > 0
        return "accessory" if adds_glasses else "surface" if source.is_surface else "replacement"
    if requested != "auto":
        return requested
    return "replacement" if scope_of(part.target).needs_replacement else "surface"
