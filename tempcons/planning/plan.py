"""Which layers an edit, or a stack of edits, is composited as."""

import logging
import re
from dataclasses import astuple, dataclass, field, replace
from itertools import groupby
from math import ceil, copysign
from typing import NamedTuple, get_args

import yaml

from tempcons.compositing.settings import LayerKind, LayerSpec, StitchConfig
from tempcons.editing.config import FILES, EditConfig, EditSource
from tempcons.faces.attributes import TAKE_OFF
from tempcons.faces.geometry import Geometry
from tempcons.family import Family
from tempcons.planning.eyes import spares_eyes
from tempcons.results import Part

log = logging.getLogger(__name__)

ORDER = "replacement", "surface", "accessory"  # from the bottom to the top
# What a surface can't show. Measuring doesn't tell: every text moves the generator's hair and background about as much.
BEYOND_SKIN = re.compile(
    r"\b(hair\w*|bald\w*|bangs|fringe|curl\w*|braid\w*|afro|\w*locks|locs|ponytail|wig|blonde?|brunette|redhead"
    r"|hat|cap|beanie|hood|helmet|\w*scarf|\w*glasses|ears?|earrings?|eyes?|wink\w*"
    r"|teeth|tongue|open mouth|surprised)\b",
    re.IGNORECASE,
)


class PlannedLayer(NamedTuple):
    """The edits that the generator renders together, and the layer that they become."""

    edit: EditConfig
    spec: LayerSpec


@dataclass(frozen=True)
class EditProbe:
    """What planning asks of a person and a family; each edit is tried once for each whole strength."""

    geometry: Geometry
    family: Family
    _known: dict[str, bool] = field(default_factory=dict)

    def spares_eyes(self, part: EditConfig) -> bool:
        """See :func:`~tempcons.planning.eyes.spares_eyes`."""
        usual = replace(part, strength=copysign(ceil(abs(part.strength)), part.strength))
        if (key := repr(usual)) not in self._known:
            self._known[key] = spares_eyes(usual, self.family)
        return self._known[key]


def plan_layers(edit: EditConfig, stitch: StitchConfig, probe: EditProbe) -> list[PlannedLayer]:
    """The layers of an edit on one person, from the bottom to the top; alike edits of a stack share one."""
    geometry, family = probe.geometry, probe.family.name
    if edit.domain == "out" or not stitch.detail:  # the generator's image is shown as it is, with all edits in it
        return [_merged([PlannedLayer(part, _spec(part, "replacement", family)) for part in edit.parts], edit)]
    layers = []
    for part in (part for part in edit.parts if part.strength):
        kind = _kind_of(part, family)
        is_confined = kind == "surface" and stitch.region != "face"  # the user wants the generator's pixels there
        spec = _spec(part, "replacement" if is_confined else kind, family)
        if spec.kind == "replacement" and not spec.removes_glasses:
            spec = replace(spec, spares_eyes=probe.spares_eyes(part))
        layers.append(PlannedLayer(part, spec))
    if outdone := [layer for layer in layers if layer.spec.kind == "accessory"][:-1]:
        log.warning("edit: a face wears one pair of glasses; the last edit of the stack chooses it")
        layers = [layer for layer in layers if all(layer is not other for other in outdone)]
    wears_glasses = any(geometry.wears(scene[0], "glasses") for scene in geometry.aligned.scenes)
    adds, removes = any(one.spec.kind == "accessory" for one in layers), any(one.spec.removes_glasses for one in layers)
    if wears_glasses and adds and not removes:
        layers.append(
            PlannedLayer(_glasses_off(), LayerSpec("replacement", part="eyes", removes_glasses=True, makes_room=True))
        )

    def group(layer: PlannedLayer) -> tuple:
        spec = layer.spec
        return ORDER.index(spec.kind), not spec.removes_glasses, astuple(spec.surface)

    merged = [_merged(list(alike), edit) for _, alike in groupby(sorted(layers, key=group), group)]
    return merged or [PlannedLayer(edit, LayerSpec("surface"))]  # at strength 0 it is empty, and changes nothing


def warn_of_nothing_to_remove(edit: EditConfig, geometry: Geometry) -> None:
    """Log where an edit takes off what the person doesn't wear in any scene."""
    for part in edit.parts:
        if part.name in TAKE_OFF and not any(
            geometry.wears(s[0], TAKE_OFF[part.name]) for s in geometry.aligned.scenes
        ):
            log.warning("edit: %s finds nothing to take off, and changes the face", part.name)


def _kind_of(part: EditConfig, family: str) -> LayerKind:
    source = part.source_for(family)
    named = (part.reversed_layer if part.strength < 0 else None) or part.layer
    if named is None:
        adds_glasses = source.part == "eyes" and part.strength * source.strength > 0
        return "accessory" if adds_glasses else "surface" if source.own_lips else "replacement"
    if named != "auto":
        return named
    return "replacement" if BEYOND_SKIN.search(part.target) else "surface"


def _spec(part: EditConfig, kind: LayerKind, family: str) -> LayerSpec:
    if kind != "replacement":
        return LayerSpec(kind, surface=part.surface, tinted=part.tinted)
    source = part.source_for(family)
    removes_glasses = source.part == "eyes" and part.strength * source.strength < 0  # nothing else is that small
    return LayerSpec(kind, part.domain, part=source.part, removes_glasses=removes_glasses)


def _merged(layers: list[PlannedLayer], whole: EditConfig) -> PlannedLayer:
    edits, specs = zip(*layers, strict=True)
    spec = replace(
        specs[0],
        part=max((spec.part for spec in specs), key=get_args(Part).index),
        spares_eyes=all(spec.spares_eyes for spec in specs),
        removes_glasses=all(spec.removes_glasses for spec in specs),
    )
    return PlannedLayer(
        replace(whole, name="+".join(edit.name for edit in edits), strength=1.0, stack=list(edits)), spec
    )


def _glasses_off() -> EditConfig:
    values = yaml.safe_load((FILES / "glasses_off.yaml").read_text(encoding="utf-8"))
    return EditConfig(**values | {family: EditSource(**values[family]) for family in ("mobile", "ffhq")})
