"""Build an edit from its settings: its editor for the run's family, and the parts of a stack from their files."""

import os
from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path
from typing import Any

from omegaconf import OmegaConf
from omegaconf.errors import OmegaConfBaseException

from tempcons.base.settings import extension
from tempcons.base.settings.catalogue import Catalogue
from tempcons.base.settings.components import TARGET, Component, components_in, is_component
from tempcons.base.settings.edit_texts import EditRequest, is_path, requests_in, split_path
from tempcons.base.settings.folders import make_importable
from tempcons.base.settings.typed import build_dataclass, settings_of
from tempcons.editing.config import TIMES, EditConfig, EditSource
from tempcons.editing.editor import Editor
from tempcons.editing.editor_settings import FileEditor
from tempcons.errors import ConfigError, near_names
from tempcons.video.span import Span

BUNDLED = Catalogue()
STACK_FIELDS = settings_of(EditConfig).keys() - {"definition"}
EDIT_FIELDS = STACK_FIELDS | extension.EDIT_SETTINGS.keys()
# Settings of the bundled editors. An editor that lacks one doesn't get it, so that a stack or a sweep may mix editors.
EDITOR_SETTINGS = ("component", "examples", "file", "first_layer", "rows", "steps", "threshold", "training", "weights")
DEFINITION_FIELDS = settings_of(EditSource).keys() - {"editor"}


def parse_edit(values: dict[str, Any], family: str, catalogue: Catalogue = BUNDLED, where: str = "edit") -> EditConfig:
    """Build the chosen edit. The parts of ``edit.stack=[smile,beard:0.5]`` come from the catalogue.

    A setting that is not :class:`EditConfig`'s belongs to the editor, and so does the section named after the family.

    Raises:
        ConfigError: an unknown edit, one that the family doesn't have, or invalid settings.
    """
    values = {name: value for name, value in values.items() if name not in TIMES} | {"span": Span.parse(values)}
    if "stack" not in values:
        return _parse_single(values, family, catalogue, where)
    stack = [values["stack"]] if isinstance(values["stack"], str) else values["stack"]
    parts = [part for item in stack for part in _stack_item(str(item), values, catalogue)]
    if not parts:
        raise ConfigError("config", "edit.stack names no edits", "write, for example, edit.stack=[smile,beard:0.5]")
    known = {*EDIT_FIELDS, *EDITOR_SETTINGS, *catalogue.names("family"), *(name for part in parts for name in part)}
    for name in values:
        if name not in known:
            raise ConfigError("config", f"no setting {where}.{name}", near_names(str(name), known))
    edits = [_parse_single(part, family, catalogue, where) for part in parts]
    edit_values = {name: value for name, value in values.items() if name in STACK_FIELDS}
    edit_values |= {"name": "+".join(edit.name for edit in edits), "stack": edits}
    return build_dataclass(EditConfig, ({"recipes": edits[0].recipes} if len(edits) == 1 else {}) | edit_values, where)


def parse_stack(stack: Sequence[str], family: str) -> EditConfig:
    """Build bundled edits as ``edit.stack`` does."""
    return parse_edit({"stack": list(stack)}, family)


def _parse_single(values: dict[str, Any], family: str, catalogue: Catalogue, where: str) -> EditConfig:
    families = [name for name in values if name in (family, *catalogue.names("family"))]
    families += [name for name in values if is_component(values[name]) and TARGET not in values]
    edit_values = {name: value for name, value in values.items() if name in EDIT_FIELDS}
    editor_values = {name: value for name, value in values.items() if name not in (*EDIT_FIELDS, *families)}
    editor_values |= values.get(family) or {}
    if TARGET not in editor_values:
        others = ", ".join(f"family={name}" for name in dict.fromkeys(families) if values[name])
        hint = f"choose {others}" if others else f"its file names no editor; add {TARGET}: MODULE.CLASS"
        raise ConfigError("edit", f"{edit_values.get('name', 'the edit')} does not exist for family={family}", hint)
    definition = {name: editor_values.pop(name) for name in DEFINITION_FIELDS & editor_values.keys()}
    make_importable((component.target for component in components_in(editor_values)), catalogue.folders)
    section = f"{where}.{family}" if is_component(values.get(family)) else where
    component = Component.from_setting(editor_values, section)
    unused_names = set(EDITOR_SETTINGS) - set(component.parameters())  # a run warns of these settings later
    settings = {name: value for name, value in editor_values.items() if name not in unused_names}
    inherited: dict[str, Any] = {name: edit_values[name] for name in ("source", "target") if name in edit_values}
    if "strength" in definition:
        inherited |= {"strength": definition["strength"]}
    _check_names(settings.keys() - (values.get(family) or {}).keys(), component, where)
    definition["editor"] = Component(settings, component.where).build(Editor, **inherited)
    edit_values = {"name": type(definition["editor"]).__name__} | edit_values
    edit_values["definition"] = build_dataclass(EditSource, definition, where)
    extended = extension.load() if extension.is_needed_by(values) else None
    edit = build_dataclass(extended.StudioEdit if extended else EditConfig, edit_values, where)
    of_editor = {*settings, *definition, *component.parameters()}
    if isinstance(edit.editor, FileEditor) and not edit.editor.uses_file:
        of_editor.discard("file")
    of_edit = edit_values.keys() - {"source", "target"} | ({"target"} if edit.layer == "auto" else set())
    read = {*of_edit, *(of_editor & values.keys()), *(f"{family}.{name}" for name in of_editor)}
    return replace(edit, read=frozenset(read))


def _check_names(names: set[str], component: Component, where: str) -> None:
    """Raise ConfigError for a name at the top of an edit's file that is neither the edit's nor its editor's."""
    # An editor that is named at the top of the file checks these names itself.
    if TARGET not in names and (unknown := names - set(component.parameters())):
        name = unknown.pop()
        known = [*EDIT_FIELDS, *TIMES, *component.parameters()]
        raise ConfigError("config", f"no setting {where}.{name}", near_names(str(name), known))


def _stack_item(item: str, shared: dict[str, Any], catalogue: Catalogue) -> list[dict[str, Any]]:
    """Return the settings of the edits that NAME or NAME:STRENGTH asks for; ``shared`` overrides their own values.

    If NAME is free text, it resolves to the edits that it names in everyday words, or else to ``edit=words``. If it is
    a path, it is the file of ``edit=direction``.
    """
    if is_path(item):
        path, strength = split_path(item)
        path = os.path.expanduser(path)
        if not os.path.isfile(path):
            raise ConfigError("config", f"edit.stack: no file {path}", "give the path of a direction in latent space")
        [values] = _parts([EditRequest("direction", strength=strength)], shared | {"file": path}, catalogue)
        return [values | {"name": Path(path).name}]  # with its suffix, it is never the name of a bundled edit
    known = [option for option in catalogue.names("edit") if option != "stack"]
    requests = requests_in(item, known)
    for request in requests:
        if request.edit not in known and not request.is_prompt:
            raise ConfigError("config", f"edit.stack: no edit {request.edit!r}", near_names(request.edit, known))
    return _parts(requests, shared, catalogue)


def _parts(requests: Sequence[EditRequest], shared: dict[str, Any], catalogue: Catalogue) -> list[dict[str, Any]]:
    parts = []
    for request in requests:
        edit = request.edit
        values = {"name": edit} | _resolved(catalogue.load("edit", "words" if request.is_prompt else edit), edit)
        factor_of_file = values.get("strength", 1.0) if TARGET in values else 1.0
        values |= {key: shared[key] for key in values if key in shared and key not in ("name", "description")}
        if request.is_prompt:
            values |= {"name": edit, "target": edit}
        if "???" in values.values():
            raise ConfigError("config", f"edit.stack: {edit} lacks a setting", "add it, as in +edit.file=PATH")
        parts.append(values | {"strength": request.strength * factor_of_file})
    return parts


def _resolved(values: dict[str, Any], edit: str) -> Any:
    try:
        return OmegaConf.to_container(OmegaConf.create({"edit": values}).edit, resolve=True)
    except OmegaConfBaseException as error:
        finding = f"edit.stack: {edit}: {str(error).splitlines()[0]}"
        raise ConfigError("config", finding, "in a stack, an edit's file can refer only to its own settings") from error
