"""Look up a filter from the user's argument: the name of a ready-made filter, or a file."""

import difflib
import os
import re
import shlex
from pathlib import Path

import yaml

from tempcons.compositing.hair_colour import HairColour
from tempcons.compositing.lipstick import Lipstick
from tempcons.compositing.smooth_skin import SmoothSkin
from tempcons.errors import ConfigError, near_names
from tempcons.faces import parsing
from tempcons.filters.file import SUFFIX, load_filter
from tempcons.filters.filter import Filter
from tempcons.settings.colours import parse_colour
from tempcons.settings.edit_names import Request, resolve
from tempcons.weights.arrays import asset_licence

FOLDER = Path(__file__).parents[1] / "assets" / "filters"
# All except the last three are files in FOLDER.
READY_MADE = {
    "beard": "a full, dark beard",
    "goatee": "a beard around the mouth and on the chin",
    "moustache": "on the upper lip alone",
    "stubble": "a beard of a few days",
    "older": "wrinkles and folds",
    "smile": "raised corners of the mouth, and cheeks",
    "glasses": "plain black rims",
    "round_glasses": "thin bronze rims",
    "square_glasses": "thick brown rims",
    "narrow_glasses": "thin steel rims",
    "sunglasses": "dark lenses in black rims",
    "lipstick": "red, or any colour: lipstick:crimson, lipstick:#a01030",
    "hair": "blond, or any colour: hair:grey, hair:red, hair:#2c58b8",
    "smooth": "skin with fewer blemishes and fine wrinkles",
}
ALIASES = {"eyeglasses": "glasses", "mustache": "moustache", "smooth_skin": "smooth"}
OPEN_LICENCES = {"MediaPipe face mesh": "Apache-2.0"}
MISSPELLING_CUTOFF = 0.8  # similarity above which a word that isn't a file counts as a misspelt filter name


def is_filter_name(text: str) -> bool:
    """Return whether an argument names a filter rather than a clip; misspellings and names of edits count too."""
    if text.endswith(SUFFIX):
        return True
    name = text.partition(":")[0]
    if os.path.exists(os.path.expanduser(text)) or not re.fullmatch(r"[\w -]+", name):
        return False
    return bool(
        difflib.get_close_matches(name.lower(), [*READY_MADE, *ALIASES], cutoff=MISSPELLING_CUTOFF)
        or _resolve_edit(name)
    )


def find_filter(text: str) -> Filter:
    """Load a ready-made filter, a filter file, or the filter in a run's folder.

    Raises:
        TempconsError: no such filter or colour, an edit that has no filter, or a file that can't be used.
    """
    raw_name, colon, colour = text.partition(":")
    name = re.sub(r"[ -]", "_", raw_name.lower())
    name, path = ALIASES.get(name, name), Path(os.path.expanduser(text))
    if name in READY_MADE and not text.endswith(SUFFIX):
        return _load_ready_made(name, colour if colon else None)
    if os.path.isdir(path):
        return load_filter(path / f"filter{SUFFIX}")
    if os.path.exists(path) or text.endswith(SUFFIX):
        return load_filter(path)
    if (edit := _resolve_edit(text)) is None:
        raise ConfigError("filter", f"no filter or file called {text!r}", near_names(name, READY_MADE))
    if edit.sign * edit.amount == 1 and (name := ALIASES.get(edit.edit, edit.edit)) in READY_MADE:
        return _load_ready_made(name, None)
    raise _needs_run_error(text, edit)


def _load_ready_made(name: str, colour: str | None) -> Filter:
    title = name if colour is None else f"{name}:{colour}"
    if name == "lipstick":
        return Filter(title, (Lipstick(parse_colour(colour, "lipstick")),), OPEN_LICENCES, True)
    if name == "hair":
        licences = OPEN_LICENCES | {parsing.WEIGHTS: asset_licence(parsing.WEIGHTS)}
        return Filter(title, (HairColour(parse_colour(colour, "hair")),), licences, False)
    if colour is not None:
        hint = "only lipstick and hair take a colour; a strength is set as in strength=0.5"
        raise ConfigError("filter", f"{name} takes nothing after a colon, but has {colour!r}", hint)
    if name == "smooth":
        return Filter(name, (SmoothSkin(),), OPEN_LICENCES, True)
    return load_filter(FOLDER / f"{name}{SUFFIX}")


def _edit_files() -> dict[str, Path]:
    from tempcons.settings.cli import CONF  # lazy, because Hydra is slow to import and a valid name doesn't need it

    return {path.stem: path for path in (CONF / "edit").glob("*.yaml")}


def _resolve_edit(text: str) -> Request | None:
    """Return the edit that a text names, directly or by an everyday synonym; None unless there is exactly one."""
    names = _edit_files()
    requests = [Request(text)] if text in names else resolve(text, names) or []
    return requests[0] if len(requests) == 1 and requests[0].edit in names else None


def _needs_run_error(text: str, edit: Request) -> ConfigError:
    """Build the error for an edit that has no ready-made filter."""
    settings = yaml.safe_load(_edit_files()[edit.edit].read_text(encoding="utf-8"))
    layer = settings.get("layer", "replacement")
    run = f"tempcons clip.path=CLIP {shlex.quote(f'edit={text}')}"
    if (layer if edit.sign > 0 else settings.get("reversed_layer", layer)) == "replacement":
        return ConfigError(
            "filter", f"{text!r} can't be a filter: the generator renders it for each clip", f"run {run}"
        )
    hint = f"make it once with {run}, then apply that run's filter{SUFFIX}"
    return ConfigError("filter", f"there is no ready-made filter for {text!r}", hint)
