"""Look up a filter from the user's argument: the name of a ready-made filter, or a file."""

import difflib
import logging
import os
import re
import shlex
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import replace
from pathlib import Path

from tempcons.base.settings.catalogue import Catalogue
from tempcons.compositing.layer import in_stack_order
from tempcons.errors import ConfigError, near_names
from tempcons.faces.masks import parsing
from tempcons.networks.weights.arrays import asset_licence
from tempcons.studio.effects.colours import parse_colour
from tempcons.studio.effects.layers.facial_hair import FacialHair
from tempcons.studio.effects.retouch import MAX_STRENGTH, retouches_named
from tempcons.studio.effects.table import DYES, effect_table
from tempcons.studio.filters.file import SUFFIX, load_filter
from tempcons.studio.filters.filter import Filter, stack
from tempcons.studio.sentences.parser import MISSPELLING_CUTOFF, Request, parse_text

log = logging.getLogger(__name__)

FOLDER = Path(__file__).with_name("ready_made")
# The description of each ready-made filter. All except the last three are files in FOLDER.
READY_MADE = {
    "beard": "a full beard like the person's hair, or in any colour: beard:grey",
    "goatee": "a beard around the mouth and on the chin",
    "moustache": "on the upper lip alone",
    "stubble": "a beard of a few days",
    "older": "wrinkles and folds on face and neck; greying hair and brows",
    "smile": "raised corners of the mouth and cheeks, and narrowed eyes",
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


def is_filter_name(text: str) -> bool:
    """Return whether an argument names a filter rather than a clip; misspellings and names of edits count too."""
    if text.endswith(SUFFIX):
        return True
    name = text.partition(":")[0]
    if os.path.exists(os.path.expanduser(text)) or not re.fullmatch(r"[\w ,'-]+", name):
        return False
    if difflib.get_close_matches(name.lower(), [*filter_names(), *ALIASES], cutoff=MISSPELLING_CUTOFF):
        return True
    with suppress(ConfigError):  # a text that can't be parsed is later reported as a missing clip
        edits = Catalogue().names("edit")
        # A text with ignored words, such as "old holiday clips", is more likely a missing folder.
        reading = parse_text(name, edits)
        return not reading.ignored and all(request.filter or request.edit in edits for request in reading.requests)
    return False


def filter_names() -> dict[str, str]:
    """Return a description of each ready-made filter and each effect, by name."""
    effects = {name: phrases[0] for name, phrases in effect_table().phrases.items() if name not in READY_MADE}
    return READY_MADE | {"eyes": "blue, or any colour: eyes:green"} | effects


def find_filter(text: str | Path) -> Filter:
    """Load a ready-made filter, those that a text asks for, a filter file, or the filter in a run's folder.

    Raises:
        TempconsError: no such filter or colour, an edit that has no filter, or a file that can't be used.

    Example:
        >>> import tempcons
        >>> tempcons.find_filter("lipstick").commercial_use
        True
    """
    text = str(text)
    raw_name, colon, colour = text.partition(":")
    name = re.sub(r"[ -]", "_", raw_name.lower())
    name = ALIASES.get(name, name)
    path = Path(os.path.expanduser(text))
    is_sentence = colour.startswith(" ") or ":" in colour  # "hair: red, eyes: blue"
    if name in filter_names() and not text.endswith(SUFFIX) and not is_sentence:
        return _load_ready_made(name, colour if colon else None)
    if os.path.isdir(path):
        return load_filter(path / f"filter{SUFFIX}")
    if os.path.exists(path) or text.endswith(SUFFIX):
        return load_filter(path)
    edits = Catalogue().names("edit")
    reading = parse_text(text, edits)
    if " " not in text and (reading.corrected or not all(r.filter or r.edit in edits for r in reading.requests)):
        raise ConfigError("filter", f"no filter or file called {text!r}", near_names(name, filter_names()))
    for request in reading.requests:
        if request.filter:
            continue
        if request.edit in edits:
            raise _needs_run_error(text, request)
        remedy = f"{reading.notes[-1]}; only a run tries it: tempcons clip.path=CLIP {shlex.quote(f'edit={text}')}"
        raise ConfigError("filter", f"no filter or file called {request.text!r}", remedy)
    for line in (reading, *reading.notes):
        log.info("filter: %s", line)
    return filter_for_requests(reading.requests)


def filter_for_requests(requests: Sequence[Request]) -> Filter:
    """Stack the filters of requests that all have one.

    Raises:
        ConfigError: a strength is out of range.
    """
    for request in requests:
        if not 0 < request.strength <= MAX_STRENGTH:
            finding = f"{request.filter} can't have the strength {request.strength:g}"
            raise ConfigError("filter", finding, f"give one above 0 and up to {MAX_STRENGTH:g}")
    filters = [find_filter(request.filter).scaled(request.strength) for request in requests]
    names = [request.filter if request.strength == 1 else request.text for request in requests]
    return replace(stack(filters), name="+".join(names))


def _load_ready_made(name: str, colour: str | None) -> Filter:
    title = name if colour is None else f"{name}:{colour}"
    if colour is not None and name not in DYES:
        plain = _load_ready_made(name, None)
        layer = plain.layers[0]
        if isinstance(layer, FacialHair) and not re.fullmatch(r"[\d.]{1,5}", colour):
            return replace(plain, name=title, layers=(replace(layer, colour=parse_colour(colour, "hair")),))
        hint = "only lipstick, hair, facial hair and eyes take a colour; a strength is set as in strength=0.5"
        raise ConfigError("filter", f"{name} can't take {colour!r} after a colon", hint)
    if not (retouches := retouches_named(title)):
        return load_filter(FOLDER / f"{name}{SUFFIX}")
    is_open = all(retouch.commercial_use for retouch in retouches)
    licences = OPEN_LICENCES | ({} if is_open else {parsing.WEIGHTS: asset_licence(parsing.WEIGHTS)})
    return Filter(title, in_stack_order(retouch.layer() for retouch in retouches), licences, is_open)


def _needs_run_error(text: str, edit: Request) -> ConfigError:
    """Build the error for an edit that has no ready-made filter."""
    settings = Catalogue().listing("edit")[edit.edit]
    layer = settings.get("layer", "replacement")
    run = f"tempcons clip.path=CLIP {shlex.quote(f'edit={text}')}"
    if (layer if edit.strength > 0 else settings.get("reversed_layer", layer)) == "replacement":
        finding = f"{text!r} can't be a filter: the generator renders it for each clip"
        return ConfigError("filter", finding, f"run {run}")
    hint = f"make it once with {run}, then apply that run's filter{SUFFIX}"
    return ConfigError("filter", f"there is no ready-made filter for {text!r}", hint)
