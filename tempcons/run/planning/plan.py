"""Plan which layers an edit, or a stack of edits, is composited as."""

import logging
from collections.abc import Sequence
from dataclasses import astuple, dataclass, field, replace
from math import ceil, copysign
from typing import NamedTuple, get_args

import torch

from tempcons.base.arrays import resized_square
from tempcons.base.frames import to_frames
from tempcons.compositing.image_ops import GRID, high_pass
from tempcons.compositing.settings import LayerKind, LayerSpec, StitchConfig
from tempcons.editing.config import EditConfig
from tempcons.editing.load import load_edit
from tempcons.editing.parse import parse_stack
from tempcons.faces.attributes import TAKE_OFF
from tempcons.faces.geometry import Geometry
from tempcons.faces.region import Part, rectangle
from tempcons.networks.family import Family

log = logging.getLogger(__name__)

BUILD_ORDER = "replacement", "ready", "surface", "accessory"  # the first that is generated is the one measured
EYES_BOX = (0.445, 0.5), (0.32, 0.68)  # rows and columns on the average face, as fractions of the side
MAX_EYE_CHANGE = 0.345  # fraction of the eyes' structure; the prompt "closed eyes" changes 0.36
MAX_PROBED_STRENGTH = 2.0  # above this strength, the effect at strength 1 is a poor predictor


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
        """See :func:`leaves_eyes_unchanged`."""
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
        if stand_ins := part.stand_ins:
            layers += [PlannedLayer(part, LayerSpec("ready", ready=ready)) for ready in stand_ins]
            continue
        spec = _layer_spec(part, stitch.layer_kind(part.layer_kind))
        if spec.kind == "replacement" and not spec.removes_glasses:
            leaves_eyes = probe.leaves_eyes_unchanged(part)
            spec = replace(spec, protected_region=part.protected_region, leaves_eyes_unchanged=leaves_eyes)
        layers += [PlannedLayer(part, layer) for layer in part.layers(spec)]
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
        key = layer.spec.kind, layer.spec.removes_glasses, astuple(layer.spec.surface), repr(layer.spec.ready)
        compatible.setdefault(key, []).append(layer)
    merged = [_merge_layers(group, edit) for group in compatible.values()]
    return merged or [PlannedLayer(edit, LayerSpec("surface"))]  # at strength 0


def generated(layers: Sequence[PlannedLayer]) -> list[PlannedLayer]:
    """Return those layers that are baked from the generator's images."""
    return [layer for layer in layers if layer.spec.ready is None]


def without_idle_removals(edit: EditConfig, geometry: Geometry) -> EditConfig:
    """Give strength 0 to each part that takes off what the person wears in no scene, unless the edit is forced."""
    parts = edit.parts
    for index, part in enumerate(parts):
        is_removal = part.name in TAKE_OFF and part.strength > 0 and not (edit.force or part.force)
        if is_removal and not _wears_in_any_scene(geometry, TAKE_OFF[part.name]):
            log.warning("edit: %s finds nothing to take off, so it is left out; edit.force=true applies it", part.name)
            parts[index] = replace(part, strength=0.0)
    if parts == edit.parts:
        return edit
    return replace(edit, strength=1.0, stack=parts) if edit.stack else parts[0]


def _wears_in_any_scene(geometry: Geometry, attribute: str) -> bool:
    return any(geometry.wears(scene[0], attribute) for scene in geometry.aligned.scenes)


def _layer_spec(part: EditConfig, kind: LayerKind) -> LayerSpec:
    if kind != "replacement":
        return LayerSpec(kind, surface=part.surface, tinted=part.tinted)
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


@torch.no_grad()
def leaves_eyes_unchanged(part: EditConfig, family: Family) -> bool:
    """Return whether a single edit at its default strength hardly changes the eyes; False for a style.

    The test uses the average face, because on narrow eyes even a beard direction closes them.
    """
    if part.domain == "out" or abs(part.strength) > MAX_PROBED_STRENGTH:
        return False
    before = family.mean_code[None].cpu(), family.generator.to("cpu")
    after = load_edit(replace(part, strength=copysign(1, part.strength)), family).apply(*before)
    faces = (to_frames(generator.synthesis(code))[0].astype("float32") for code, generator in (before, after))
    old, new = (high_pass(resized_square(face, GRID))[rectangle(EYES_BOX, GRID)] for face in faces)
    return bool(((new - old) ** 2).sum() < MAX_EYE_CHANGE * (old**2).sum())
