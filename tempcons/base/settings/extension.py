"""The one place where a package on top of the framework plugs in. ``tempcons/__init__.py`` names that package.

It is imported only when a run needs it. Its module ``edits`` has these members:

- ``read_text(text, names)`` reads a text that is no edit's name.
- ``StudioEdit`` is the subclass of :class:`~tempcons.editing.config.EditConfig` for the edits that need the package.
- ``save_layers(folder, name, layers, weights)`` stores a run's layers for other videos.
- ``own_files()`` lists the user's files that the package reads.
"""

from collections.abc import Mapping
from importlib import import_module, util
from types import ModuleType
from typing import Any

from tempcons.base.settings.components import components_in

EDIT_SETTINGS: dict[str, Any] = {"check_result": False, "retouch": []}  # those that it adds, with their defaults

package = ""


def load() -> ModuleType | None:
    """Return the package's module ``edits``; None if the package isn't there."""
    return import_module(f"{package}.edits") if util.find_spec(package) else None


def is_needed_by(edit: Mapping[str, Any]) -> bool:
    """Return whether an edit's settings include one that the package adds, ``layer: auto``, or one of its editors."""
    has_editor = any(component.target.startswith(f"{package}.") for component in components_in(edit))
    is_automatic = "auto" in (edit.get("layer"), edit.get("reversed_layer"))
    return has_editor or is_automatic or not EDIT_SETTINGS.keys().isdisjoint(edit)
