"""The tiles of the page: ready-made filters and the generator's edits, and the ones that a typed text means."""

import re
from collections.abc import Sequence
from dataclasses import dataclass, replace

from tempcons.app.sliders import sliders, title_and_range
from tempcons.errors import ConfigError
from tempcons.filters.catalogue import ALIASES, find_filter
from tempcons.settings.edit_names import resolve

OWN = "Your own"  # the section of texts, paint and loaded filters
MIN_STRENGTH, MAX_STRENGTH = 0.1, 1.5


@dataclass(frozen=True)
class Tile:
    """An edit as the page offers it."""

    name: str  # a filter's, an edit's, or a text prompt
    title: str  # under the picture
    label: str  # unambiguous outside of its section
    section: str
    group: str = ""  # tiles of one group replace each other
    low: float = MIN_STRENGTH  # the range of its strength; an accessory, which is on or off, has low == high
    high: float = MAX_STRENGTH
    is_filter: bool = True  # it needs no generator, so it shows at once and on the camera
    has_run: bool = False  # a run can make it for this face
    reshapes: bool = False  # it changes the skin or the shape of the face; too many of these smear it


def _filter_tiles(section: str, group: str, noun: str, titles: dict[str, str]) -> list[Tile]:
    return [Tile(name, title, f"{title} {noun}".strip(), section, group) for name, title in titles.items()]


_RIMS = {"round_glasses": "Round", "square_glasses": "Square", "narrow_glasses": "Narrow"}
_GLASSES = [
    *_filter_tiles("Glasses", "glasses", "", {"glasses": "Glasses", "sunglasses": "Sunglasses"}),
    *_filter_tiles("Glasses", "glasses", "glasses", _RIMS),
]
_BEARDS = {name: name.title() for name in ("beard", "goatee", "moustache", "stubble")}
_LIPS = {"lipstick": "Red", **{f"lipstick:{shade}": shade.title() for shade in ("berry", "rose", "nude")}}
_HAIR = {f"hair:{colour}": colour.title() for colour in ("blond", "red", "grey", "pink", "blue")}
FILTER_TILES = (
    *(replace(tile, low=1.0, high=1.0) for tile in _GLASSES),
    *(replace(tile, reshapes=True) for tile in _filter_tiles("Facial hair", "beard", "", _BEARDS)),
    Tile("smooth", "Smooth", "Smooth skin", "Skin and lips"),
    *_filter_tiles("Skin and lips", "lipstick", "lipstick", _LIPS),
    *_filter_tiles("Hair", "hair", "hair", _HAIR),
)
FACE_FILTERS = ("smile", "older")  # the generator's edits in the section "Face" that have a ready-made filter too
GROUPS = {
    **dict.fromkeys(("smile", "surprised", "angry"), "expression"),
    **dict.fromkeys(("younger", "older"), "age"),
    **dict.fromkeys(("feminine", "masculine"), "gender"),
    "beard_off": "beard",
}
COLOURED = re.compile(r"(?P<colour>.+) (?P<noun>hair|lipstick|lips)")


def list_tiles(family: str) -> list[Tile]:
    """List all tiles in the page's order."""
    tiles = {tile.name: tile for tile in FILTER_TILES}
    for slider in sliders(family):
        for name in filter(None, (slider.minus, slider.plus)):
            if (known := tiles.get(ALIASES.get(name, name))) is not None:
                tiles[known.name] = replace(known, has_run=known.group != "glasses")  # a run would fit another pair
            else:
                tiles[name] = _generator_tile(name, slider.is_look)
    return list(tiles.values())


def _generator_tile(name: str, is_style: bool) -> Tile:
    title, low, high = title_and_range(name)
    tile = Tile(name, title, title, "Face", GROUPS.get(name, ""), low or MIN_STRENGTH, high, name in FACE_FILTERS, True)
    if is_style:
        return replace(tile, section="Styles", group="style")
    if name == "glasses_off":
        return replace(tile, section="Glasses", low=1.0)
    return replace(tile, reshapes=True)


def tiles_for_text(text: str, tiles: Sequence[Tile]) -> list[Tile]:
    """Return the tiles that a text names by title or in everyday words, or else a new tile for it as a prompt."""
    plain = " ".join(text.lower().split())
    by_name = {tile.name: tile for tile in tiles}
    by_words = {words.lower(): tile for tile in tiles for words in (tile.name, tile.label)}
    if (tile := by_words.get(ALIASES.get(plain, plain)) or _coloured_tile(plain)) is not None:
        return [tile]
    requests = resolve(text, by_name) or []
    names = [ALIASES.get(request.edit, request.edit) for request in requests if request.sign * request.amount == 1]
    if requests and len(names) == len(requests) and all(name in by_name for name in names):
        return [by_name[name] for name in names]
    return [Tile(plain, text, text, OWN, is_filter=False, has_run=True, reshapes=True)]


def _coloured_tile(text: str) -> Tile | None:
    """Return a new tile for a text such as "green hair", or None if it names no colour of hair or lipstick."""
    if (match := COLOURED.fullmatch(text)) is None:
        return None
    group = "hair" if match["noun"] == "hair" else "lipstick"
    try:
        find_filter(name := f"{group}:{match['colour']}")
    except ConfigError:  # "curly hair"
        return None
    return Tile(name, text.capitalize(), text.capitalize(), OWN, group)
