"""Plan which layers an edit, or a stack of edits, is composited as."""

import logging
from dataclasses import astuple, dataclass, field, replace
from math import ceil, copysign
from typing import Any, NamedTuple, get_args

from tempcons.compositing.effect_settings.retouch import Retouch
from tempcons.compositing.settings import LayerKind, LayerSpec, StitchConfig
from tempcons.editing.config import EditConfig
from tempcons.editing.parse import parse_stack
from tempcons.editing.sentences.scope import scope_of
from tempcons.faces.attributes import TAKE_OFF
from tempcons.faces.geometry import Geometry
from tempcons.faces.region import Part
from tempcons.networks.family import Family
from tempcons.run.planning.eyes import leaves_eyes_unchanged
from tempcons.run.planning.layer_kinds import layer_kind

log = logging.getLogger(__name__)

# What a replacement covers and protects if its prompt names only one part of the head.
ONLY_PART: dict[str | None, dict[str, Any]] = {
    "hair": {"protected_region": "face"},
    "ears": {"protected_region": "face"},
    "eyes": {"part": "eyes", "protected_region": "skin_tone"},
    "mouth": {"part": "face", "protected_region": "upper_face"},
}
BUILD_ORDER = "replacement", "retouch", "surface", "accessory"  # the first that is generated is the one measured
# Filters have the same limit. A stronger expression would fold the mesh.
MAX_RETOUCH_STRENGTH = 3.0


class PlannedLayer(NamedTuple):
    """The edits that the generator renders together, and the layer that they become."""

    edit: EditConfig
    spec: LayerSpec


@dataclass(frozen=True)
class EditProbe:
    """Answers the planner's questions about a person and a family. Each edit is tested once per integer strength."""

    geometry: Geometry
    family: Family
    _results: dict[str, bool] = field(default_factory=dict)

    def leaves_eyes_unchanged(self, part: EditConfig) -> bool:
        """See :func:`~tempcons.run.planning.eyes.leaves_eyes_unchanged`."""
        rounded = replace(part, strength=copysign(ceil(abs(part.strength)), part.strength))
        if (key := repr(rounded)) not in self._results:
            self._results[key] = leaves_eyes_unchanged(rounded, self.family)
        return self._results[key]


def plan_layers(edit: EditConfig, stitch: StitchConfig, probe: EditProbe) -> list[PlannedLayer]:
    """Plan the layers of an edit on one person. Compatible edits of a stack share a layer."""
    if edit.domain == "out" or not stitch.detail:  # the generator's image is pasted whole, with all edits in it
        return [_merge_layers([PlannedLayer(part, _layer_spec(part, "replacement")) for part in edit.parts], edit)]
    layers = []
    for part in (part for part in edit.parts if part.strength):
        if retouches := part.prompt_retouches:
            layers += [_plan_retouch(part, retouch) for retouch in retouches]
            continue
        layers += [_plan_retouch(part, retouch) for retouch in part.retouch if part.strength > 0]
        spec = _layer_spec(part, layer_kind(part, stitch))
        if spec.kind == "replacement" and not spec.removes_glasses:
            scope = scope_of(part.target if part.layer == "auto" else "")
            spec = replace(
                spec, protected_region=part.protected_region, leaves_eyes_unchanged=probe.leaves_eyes_unchanged(part)
            )
            spec = replace(spec, **ONLY_PART.get(scope.only_part, {}))
            if scope.removes_hair and part.strength > 0:
                spec = replace(spec, protected_region="face_and_ears")
                layers.append(_plan_retouch(part, Retouch("scalp")))
        layers.append(PlannedLayer(part, spec))
    if superseded := [layer for layer in layers if layer.spec.kind == "accessory"][:-1]:
        log.warning("edit: the stack adds several pairs of glasses; only the last one is used")
        layers = [layer for layer in layers if all(layer is not other for other in superseded)]
    wears_glasses = _wears_in_any_scene(probe.geometry, "glasses")
    adds = any(layer.spec.kind == "accessory" for layer in layers)
    removes = any(layer.spec.removes_glasses for layer in layers)
    if wears_glasses and adds and not removes:
        layers.append(
            PlannedLayer(
                parse_stack(["glasses_off"], probe.family.name).parts[0],
                LayerSpec("replacement", part="eyes", removes_glasses=True, precedes_new_glasses=True),
            )
        )

    compatible: dict[tuple, list[PlannedLayer]] = {}
    for layer in sorted(layers, key=lambda layer: (BUILD_ORDER.index(layer.spec.kind), not layer.spec.removes_glasses)):
        key = layer.spec.kind, layer.spec.removes_glasses, astuple(layer.spec.surface), repr(layer.spec.retouch)
        compatible.setdefault(key, []).append(layer)
    merged = [_merge_layers(group, edit) for group in compatible.values()]
    return merged or [PlannedLayer(edit, LayerSpec("surface"))]  # at strength 0: an empty layer that changes nothing


def warn_if_nothing_to_remove(edit: EditConfig, geometry: Geometry) -> None:
    """Warn if an edit removes something that the person doesn't wear in any scene."""
    for part in edit.parts:
        if part.name in TAKE_OFF and not _wears_in_any_scene(geometry, TAKE_OFF[part.name]):
            log.warning("edit: %s finds nothing to take off, but still changes the face", part.name)


def _wears_in_any_scene(geometry: Geometry, attribute: str) -> bool:
    return any(geometry.wears(scene[0], attribute) for scene in geometry.aligned.scenes)


def _plan_retouch(part: EditConfig, retouch: Retouch) -> PlannedLayer:
    strength = min(part.strength * retouch.strength, MAX_RETOUCH_STRENGTH)
    return PlannedLayer(part, LayerSpec("retouch", retouch=replace(retouch, strength=strength)))


def _layer_spec(part: EditConfig, kind: LayerKind) -> LayerSpec:
    if kind != "replacement":
        surface = scope_of(part.target).confine(part.surface) if part.layer == "auto" else part.surface
        return LayerSpec(kind, surface=surface, tinted=part.tinted)
    source = part.single
    removes_glasses = source.part == "eyes" and part.total_strength < 0  # only glasses use this part
    spec = LayerSpec(kind, part.domain, part=source.part, removes_glasses=removes_glasses)
    return replace(spec, strength=part.total_strength) if part.domain == "out" else spec


def _merge_layers(layers: list[PlannedLayer], parent: EditConfig) -> PlannedLayer:
    edits, specs = zip(*layers, strict=True)
    protected_regions = {spec.protected_region for spec in specs}
    spec = replace(
        specs[0],
        part=max((spec.part for spec in specs), key=get_args(Part).index),
        protected_region=protected_regions.pop() if len(protected_regions) == 1 else None,
        leaves_eyes_unchanged=all(spec.leaves_eyes_unchanged for spec in specs),
        removes_glasses=all(spec.removes_glasses for spec in specs),
    )
    return PlannedLayer(
        replace(parent, name="+".join(edit.name for edit in edits), definition=None, strength=1.0, stack=list(edits)),
        spec,
    )
