"""Warnings about settings of an edit that were given, but have no effect in this run."""

import logging
from collections.abc import Iterator
from dataclasses import asdict
from typing import Any

import yaml

from tempcons.editing.config import EDIT_CONF_DIR, TIMES, EditConfig
from tempcons.settings.help import CONF
from tempcons.settings.people import SHARED

log = logging.getLogger(__name__)

FAMILIES = ("mobile", "ffhq")
TRAINED_KINDS = ("mapper_text", "generator_text")
TEXT_KINDS = ("words", "style_text", *TRAINED_KINDS)
# Settings that only some kinds of edits read.
READ_BY = {
    "component": ("ganspace", "sefa"),
    "rows": ("direction", "ganspace", "sefa"),
    "threshold": ("style_text",),
    "examples": ("generator_examples",),
    "steps": ("generator_examples",),
    "source": TEXT_KINDS,
    "target": TEXT_KINDS,
    "check_result": TEXT_KINDS,
    "training": TRAINED_KINDS,
    "training.lambda_l2": ("mapper_text",),
    **{f"{family}.first_layer": ("generator_text",) for family in FAMILIES},
}
# Settings that only one kind of layer reads.
LAYER_OF = {"surface": "surface", "tinted": "accessory", "protected_region": "replacement"}
LAYER_SETTINGS = ("layer", "reversed_layer", "retouch", *LAYER_OF)


def warn_of_unused_settings(edit: EditConfig, composed: dict[str, Any], composites: bool) -> None:
    """Log a warning for each given setting that no part of the edit reads.

    Args:
        composed: the run's settings as plain values.
        composites: the run writes the whole video or photo.
    """
    for name in given_settings(composed["edit"]):
        reasons = [_why_unused(name, part, composed, composites) for part in edit.parts]
        if all(reasons):
            log.warning("edit.%s has no effect: %s", name, reasons[0])


def warn_of_edit_with_people(composed: dict[str, Any]) -> None:
    """Log a warning for the edit, and for each of its given settings, that ``people`` replaces."""
    if composed.get("people") is None:
        return
    edit = composed["edit"]
    unused = [] if {"edit": edit["name"]} in _primary_config()["defaults"] else [f"edit={edit['name']}"]
    for name in (*unused, *(f"edit.{name}" for name in given_settings(edit) if name not in SHARED)):
        log.warning("%s has no effect: people names each person's edit", name)


def given_settings(values: dict[str, Any]) -> list[str]:
    """Return the dotted names of an edit's settings that differ from its bundled file, or else from the defaults.

    A user's own file may define the edit for several families, so those definitions don't count.
    """
    files = {path.stem: path for path in EDIT_CONF_DIR.glob("*.yaml")}
    path = files.get("words" if values["name"] == values.get("target") else values["name"])
    own = yaml.safe_load(path.read_bytes()) if path else {family: values.get(family) for family in FAMILIES}
    defaults = dict(_leaves(asdict(EditConfig("", "")) | _primary_config()["edit"] | own))
    labels = ("name", "description", "stack")
    return [name for name, value in _leaves(values) if name not in labels and value != defaults.get(name)]


def _why_unused(name: str, part: EditConfig, composed: dict[str, Any], composites: bool) -> str:
    """Return why a single edit doesn't read a setting, or an empty string if it does."""
    values, family, field = composed["edit"], composed["family"]["name"], name.partition(".")[0]
    source = part.source_for(family)
    if field in (*TIMES, *LAYER_SETTINGS, "check_result") and not composites:
        return f"phase={composed['phase']} ends before compositing"
    if field == "fade" and values.get("from") is None and values.get("to") is None:
        return "neither edit.from nor edit.to is set"
    if field in FAMILIES and field != family:
        return f"the family is {family}"
    if field == "file" and not _reads_file(part, family):
        return f"{part.name} has its own weights; edit=direction follows a file"
    kinds = READ_BY.get(name) or READ_BY.get(field)
    if kinds and source.kind not in kinds and not (field == "target" and part.layer == "auto"):
        return f"{part.name} is of the kind {source.kind}, and it is read by {', '.join(kinds)}"
    if "stack" in values and field not in SHARED and not _has_value(part, name, dict(_leaves(values))[name]):
        return "a stack passes a setting only to the edits whose files have it"
    return _why_unused_by_layers(field, part, composed["stitch"]["detail"]) if field in LAYER_SETTINGS else ""


def _why_unused_by_layers(field: str, part: EditConfig, has_layers: bool) -> str:
    if part.domain == "out" or not has_layers:
        return "a style, or an edit with stitch.detail=false, is pasted whole"
    is_reversed = part.strength < 0
    if field == ("retouch" if is_reversed else "reversed_layer"):
        return f"edit.strength is {'negative' if is_reversed else 'not negative'}"
    if field == "layer" and is_reversed and part.reversed_layer:
        return "edit.reversed_layer applies to a negative strength"
    layer = (part.reversed_layer if is_reversed else None) or part.layer
    possible = {None: LAYER_OF.values(), "auto": ("surface", "replacement")}.get(layer, (layer,))
    if field in LAYER_OF and LAYER_OF[field] not in possible:
        return f"it needs edit.layer={LAYER_OF[field]}, and {part.name} has {layer}"
    return ""


def _reads_file(part: EditConfig, family: str) -> bool:
    source = part.source_for(family)
    return source.kind not in ("sefa", "words", *TRAINED_KINDS) and (part.domain == "out" or not source.weights)


def _has_value(part: EditConfig, name: str, value: Any) -> bool:
    actual = dict(_leaves(asdict(part))).get(name)
    return bool(actual) == bool(value) if name == "retouch" else actual == value  # retouches are filled with defaults


def _primary_config() -> dict[str, Any]:
    return yaml.safe_load((CONF / "config.yaml").read_bytes())


def _leaves(values: dict[str, Any], prefix: str = "") -> Iterator[tuple[str, Any]]:
    for name, value in values.items():
        yield from _leaves(value, f"{prefix}{name}.") if isinstance(value, dict) else [(f"{prefix}{name}", value)]
