"""Warnings about settings that were given, but have no effect in this run."""

import inspect
import logging
from dataclasses import asdict, is_dataclass, replace
from typing import Any

import yaml

from tempcons.base.settings.catalogue import Catalogue
from tempcons.base.settings.extension import EDIT_SETTINGS
from tempcons.base.settings.folders import CONF
from tempcons.base.settings.per_person import SHARED
from tempcons.compositing.settings import MAX_PER_SCENE
from tempcons.editing.config import TIMES, EditConfig
from tempcons.editing.editor_settings import FileEditor
from tempcons.editing.editors import TextStyle
from tempcons.editing.parse import EDITOR_SETTINGS
from tempcons.run.nested_settings import flattened

log = logging.getLogger(__name__)

FAMILIES = ("mobile", "ffhq")
# Settings that an editor reads only if it has the argument of this name.
ARGUMENT_OF = {name: name for name in (*EDITOR_SETTINGS, "source", "target")} | {"check_result": "target"}
# Settings that only one kind of layer reads.
LAYER_OF = {"surface": "surface", "tinted": "accessory", "protected_region": "replacement"}
LAYER_SETTINGS = ("layer", "reversed_layer", "retouch", *LAYER_OF)


def warn_of_unused_settings(edit: EditConfig, composed: dict[str, Any], composites: bool) -> None:
    """Log a warning for each given setting that no part of the edit reads, or that exceeds what is used.

    Args:
        composed: the run's settings as plain values.
        composites: the run writes the whole video or photo.
    """
    for name in given_settings(composed["edit"]):
        reasons = [_why_unused(name, part, composed, composites) for part in edit.parts]
        if all(reasons):
            log.warning("edit.%s has no effect: %s", name, reasons[0])
    if (limit := composed["excerpt_frames"]) and limit > MAX_PER_SCENE:  # saved runs have 72, so it is no error
        log.warning("excerpt_frames=%d counts as %d, the most reference frames that a scene gets", limit, MAX_PER_SCENE)


def warn_of_edit_with_people(composed: dict[str, Any]) -> None:
    """Log a warning for the edit, and for each of its given settings, that ``people`` replaces."""
    if composed.get("people") is None:
        return
    edit = composed["edit"]
    unused = [] if {"edit": edit.get("name")} in _primary_config()["defaults"] else [f"edit={edit.get('name')}"]
    for name in (*unused, *(f"edit.{name}" for name in given_settings(edit) if name not in SHARED)):
        log.warning("%s has no effect: people names each person's edit", name)


def given_settings(values: dict[str, Any]) -> list[str]:
    """Return the dotted names of an edit's settings that differ from its bundled file, or else from the defaults.

    A user's own file may define the edit for several families, so those definitions don't count.
    """
    option = "words" if values.get("name") == values.get("target", "") else values.get("name", "")
    own = Catalogue().listing("edit").get(option) or {family: values.get(family) for family in FAMILIES}
    defaults = flattened(asdict(EditConfig("")) | EDIT_SETTINGS | _primary_config()["edit"] | own)
    labels = ("name", "description", "stack")
    return [name for name, value in flattened(values).items() if name not in labels and value != defaults.get(name)]


def _why_unused(name: str, part: EditConfig, composed: dict[str, Any], composites: bool) -> str:
    """Return why a single edit doesn't read a setting, or an empty string if it does."""
    values = composed["edit"]
    family = composed["family"]["name"]
    field = name.partition(".")[0]
    if field in (*TIMES, *LAYER_SETTINGS, "check_result") and not composites:
        return f"phase={composed['phase']} ends before compositing"
    if field == "fade" and values.get("from") is None and values.get("to") is None:
        return "neither edit.from nor edit.to is set"
    if field in FAMILIES and field != family:
        return f"the family is {family}"
    editor = type(part.editor)
    argument = ARGUMENT_OF.get(name.removeprefix(f"{family}.").partition(".")[0])
    is_read = argument in inspect.signature(editor).parameters or (field == "target" and part.layer == "auto")
    if (argument and not is_read) or (name == "training.lambda_l2" and editor is TextStyle):
        return f"the editor of {part.name}, {editor.__name__}, doesn't read it"
    if field == "file" and isinstance(part.editor, FileEditor) and not part.editor.uses_file:
        return f"{part.name} has its own weights; edit=direction follows a file"
    if "stack" in values and field not in SHARED and not _has_value(part, name, flattened(values)[name]):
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
    layer = part.requested_layer
    possible = {None: LAYER_OF.values(), "auto": ("surface", "replacement")}.get(layer, (layer,))
    if field in LAYER_OF and LAYER_OF[field] not in possible:
        return f"it needs edit.layer={LAYER_OF[field]}, and {part.name} has {layer}"
    return ""


def _has_value(part: EditConfig, name: str, value: Any) -> bool:
    of_editor = asdict(part.editor) if is_dataclass(part.editor) else vars(part.editor)
    definition = of_editor | vars(part.single)
    actual = flattened(of_editor | asdict(replace(part, definition=None)) | dict.fromkeys(FAMILIES, definition))
    # Retouches are filled with defaults.
    return bool(actual.get(name)) == bool(value) if name == "retouch" else actual.get(name) == value


def _primary_config() -> dict[str, Any]:
    return yaml.safe_load((CONF / "config.yaml").read_bytes())
