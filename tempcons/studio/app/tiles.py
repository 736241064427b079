"""The tiles of the page: ready-made filters and the generator's edits, and the ones that a typed text means."""

import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace

from tempcons.studio.app.sliders import offered_edits, title_and_range
from tempcons.studio.effects.table import DYES
from tempcons.studio.filters.catalogue import ALIASES
from tempcons.studio.sentences.parser import PERCENTAGE, WORN, Reading, Request, parse_text

OWN = "Your own"  # the section of texts, paint and loaded filters
MIN_STRENGTH, MAX_STRENGTH = 0.1, 1.5


@dataclass(frozen=True)
class Tile:
    """An edit as the page offers it."""

    name: str  # the name of a filter or of an edit, or a text prompt
    title: str  # the caption under the picture
    label: str  # a longer title that is clear outside of the tile's section
    section: str
    group: str = ""  # tiles of one group replace each other
    low: float = MIN_STRENGTH  # the range of its strength; an accessory, which is on or off, has low == high
    high: float = MAX_STRENGTH
    is_filter: bool = True  # the edit needs no generator, so it shows at once and on the camera
    has_run: bool = False  # a run can make the edit for this face
    needs_run: bool = False  # the edit has no preview until the clip is inverted
    reshapes: bool = False  # the edit changes the face's skin or shape; too many such edits smear the face
    parts: tuple[str, ...] = ()  # of a loaded file: the names of all its tiles, which share one button
    is_removed: bool = False  # the user has removed the file's button, which then shows only while it is on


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
    Tile("smooth", "Smooth", "Smooth skin", "Skin and lips", "smooth"),
    *_filter_tiles("Skin and lips", "lipstick", "lipstick", _LIPS),
    *_filter_tiles("Hair", "hair", "hair", _HAIR),
)
FACE_FILTERS = ("smile", "older")  # the generator's edits in the section "Face" that have a ready-made filter too
# From the encoder's codes alone, these edits show a distorted mouth and another person's brows and blemishes.
NEED_INVERSION = ("surprised", "feminine", "masculine")
GROUPS = {
    **dict.fromkeys(("smile", "surprised", "angry"), "expression"),
    **dict.fromkeys(("younger", "older"), "age"),
    **dict.fromkeys(("feminine", "masculine"), "gender"),
    "beard_off": "beard",
}
TAKING_OFF = ("glasses_off", "beard_off")  # these edits remove what the person really wears
DEFAULT_SHADES = {"lipstick:red": "lipstick"}  # tiles whose name leaves out their shade


def list_tiles(family: str) -> list[Tile]:
    """List all tiles in the page's order."""
    tiles = {tile.name: tile for tile in FILTER_TILES}
    for name, is_style in offered_edits(family).items():
        if (known := tiles.get(ALIASES.get(name, name))) is not None:
            # Glasses stay a filter, because a run would fit a different pair.
            tiles[known.name] = replace(known, has_run=known.group != "glasses")
        else:
            tiles[name] = _generator_tile(name, is_style)
    return list(tiles.values())


def _generator_tile(name: str, is_style: bool) -> Tile:
    title, low, high = title_and_range(name)
    tile = Tile(name, title, title, "Face", GROUPS.get(name, ""), low or MIN_STRENGTH, high)
    tile = replace(tile, is_filter=name in FACE_FILTERS, has_run=True)
    if is_style:
        return replace(tile, section="Styles", group="style")
    if name == "glasses_off":
        return replace(tile, section="Glasses", low=1.0)
    return replace(tile, reshapes=True, needs_run=name in NEED_INVERSION)


def read_text(text: str, tiles: Sequence[Tile], chosen: Mapping[str, str]) -> tuple[Reading, list[Tile], list[str]]:
    """Return the edits that a text adds, a tile for each (one of ``tiles``, or a new one), and the names it turns off.

    A negation such as "no glasses" turns off the chosen tiles that it names. Only if there are none, it is an edit.

    Args:
        chosen: the group of each tile that is on, by its name.

    Raises:
        ConfigError: the text asks for no change, or for one that can't be made.
    """
    by_name = {tile.name: tile for tile in tiles}
    reading = parse_text(text, [tile.name for tile in tiles if tile.has_run])
    added = []
    turned_off = []
    for request in reading.requests:
        names = _chosen_for(request.negated, by_name, chosen) if request.negated else []
        turned_off += names
        if not names:
            added.append(request)
    return replace(reading, requests=added), [_tile_for(request, by_name) for request in added], turned_off


def _chosen_for(request: Request, tiles: dict[str, Tile], chosen: Mapping[str, str]) -> list[str]:
    """Return the names of the chosen tiles that show a request at any strength, or as any pair, beard or shade."""
    tile = _tile_for(request, tiles)
    if tile.group in (*WORN, *DYES) and request.edit not in TAKING_OFF:
        return [name for name, group in chosen.items() if group == tile.group and name not in TAKING_OFF]
    return [name for name in chosen if PERCENTAGE.sub("", name) in (tile.name, request.text)]


def _tile_for(request: Request, tiles: dict[str, Tile]) -> Tile:
    name = DEFAULT_SHADES.get(request.filter, request.filter) or request.edit
    known = tiles.get(name)
    kind = name.partition(":")[0]
    if known is not None and request.strength == 1:
        return known
    words = " ".join(re.sub(r"[^\w#' -]", " ", request.text.lower()).split())  # other characters separate choices
    group = tiles[kind].group if kind in tiles else kind if kind in DYES else ""
    tile = Tile(words, words.capitalize(), words.capitalize(), OWN, group)
    if not request.filter:
        return replace(tile, is_filter=False, has_run=True, reshapes=True)
    return replace(tile, name=name) if request.strength == 1 else tile
