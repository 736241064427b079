"""The edits that requests name: ready-made filters, the user's own, and the generator's."""

import re
import secrets
from dataclasses import replace
from functools import lru_cache
from pathlib import Path
from typing import NamedTuple

from tempcons.base.cache import hash_file
from tempcons.compositing.layer import Layer
from tempcons.compositing.layers.accessory import Glasses
from tempcons.errors import ConfigError
from tempcons.studio.app.own_styles import OwnStyle
from tempcons.studio.app.tiles import OWN, Tile, list_tiles
from tempcons.studio.effects.layers.eye_colour import EyeColour
from tempcons.studio.effects.layers.facial_hair import FacialHair
from tempcons.studio.effects.layers.hair_colour import HairColour
from tempcons.studio.effects.layers.lipstick import Lipstick
from tempcons.studio.effects.layers.smooth_skin import SmoothSkin
from tempcons.studio.effects.retouch import MAX_STRENGTH
from tempcons.studio.filters.catalogue import ALIASES, filter_for_requests, filter_names, find_filter
from tempcons.studio.filters.filter import Filter
from tempcons.studio.keyframes.filters import Baked
from tempcons.studio.sentences.parser import parse_text

OWN_PREFIX, STYLE_PREFIX = "own:", "own_style_"
CHOICE = re.compile(r"(?P<name>.+?)(:(?P<strength>-?\d(\.\d+)?))?")
HASH_LENGTH = 12  # a loaded file's tile is named by its contents, so that the same file gets the same tile
# The group of tiles that each class of layer competes with. Subclasses don't count: ageing is no hair colour.
LAYER_GROUPS: dict[type[Layer], str] = {
    Glasses: "glasses",
    FacialHair: "beard",
    HairColour: "hair",
    Lipstick: "lipstick",
    EyeColour: "eyes",
    SmoothSkin: "smooth",
}


class Choice(NamedTuple):
    """An edit that the user chose."""

    name: str  # the name of a :class:`Tile`
    strength: float

    def __str__(self) -> str:
        return f"{self.name}:{self.strength:g}"


class Painting(NamedTuple):
    """Edited keyframes of one clip."""

    baked: Baked
    pictures: dict[int, Path]  # the uploaded files, by frame id


def parse_person(text: str) -> tuple[str, list[Choice]]:
    """Parse ``smile:0.5+lipstick:berry:1@320x180`` into the place of a face and its edits; the place may be empty.

    Raises:
        ConfigError: a strength is out of range.
    """
    edits, _, place = text.partition("@")
    matches = filter(None, map(CHOICE.fullmatch, edits.split("+")))
    choices = [Choice(match["name"], float(match["strength"] or 1)) for match in matches]
    if any(abs(choice.strength) > MAX_STRENGTH for choice in choices):
        raise ConfigError("page", f"{edits} is too strong", f"use a strength of {MAX_STRENGTH:g} at most")
    return place, [choice for choice in choices if choice.strength]


class Library:
    """Looks up edits by name.

    Attributes:
        tiles: by name, in the page's order.
        paintings: by the name of their tile, and the file that they were painted on.
        styles: the uploaded styles, by the name of their tile and edit.
    """

    def __init__(self, family: str) -> None:
        self.tiles = {tile.name: tile for tile in list_tiles(family)}
        self._user_filters: dict[str, Filter] = {}
        self.paintings: dict[tuple[str, Path | None], Painting] = {}
        self.styles: dict[str, OwnStyle] = {}

    def add_filter(self, filter_: Filter, file: Path) -> list[Tile]:
        """Add the filter of a file, and return a tile for each of its parts, so that others replace only that part."""
        prefix = f"{OWN_PREFIX}own{hash_file(file)[:HASH_LENGTH]}"
        groups = list(dict.fromkeys(map(_group_of, filter_.layers)))
        names = tuple(f"{prefix}{group}" for group in groups)
        for name, group in zip(names, groups, strict=True):
            tile = Tile(name, file.stem, file.stem, OWN, group, parts=names)
            if len(groups) > 1:
                tile = replace(tile, label=f"{group.capitalize() or 'Rest'} of {file.stem}")
            if group == "glasses":
                tile = replace(tile, low=1.0, high=1.0)
            self.tiles[name] = tile
            layers = tuple(layer for layer in filter_.layers if _group_of(layer) == group)
            self._user_filters[name] = replace(filter_, name=tile.label, layers=layers)
        return [self.tiles[name] for name in names]

    def add_painting(self, painting: Painting, source: Path) -> Tile:
        """Add a version of a painting, and return its tile. Earlier versions stay, for undo."""
        tile = Tile(f"{OWN_PREFIX}own{secrets.token_hex(4)}", "Paint", "Paint", OWN, "paint")
        self.tiles[tile.name] = tile
        self._user_filters[tile.name] = painting.baked.filter
        self.paintings[tile.name, source] = painting
        return tile

    def add_style(self, file: Path, config_folder: Path) -> Tile:
        """Add a style file as an edit in a config folder, and return its tile.

        Raises:
            InputError: the folder can't be written to.
        """
        style = OwnStyle(f"{STYLE_PREFIX}{hash_file(file)[:HASH_LENGTH]}", file)
        style.copy_to(config_folder)
        tile = Tile(style.name, file.stem, file.stem, OWN, "style", high=1.0, is_filter=False, has_run=True)
        tile = replace(tile, parts=(tile.name,))
        self.tiles[tile.name] = tile
        self.styles[tile.name] = style
        return tile

    def remove(self, name: str) -> None:
        """Mark the tile of a loaded file as removed. Its edit stays usable, for undo and for other tabs."""
        self.tiles[name] = replace(self.tiles[name], is_removed=True)

    def find(self, choice: Choice, source: Path | None = None) -> Filter | None:
        """Return the filter for a choice, at strength 1; None if only the generator can make it.

        On the ``source`` that it was made for, a painting has its clothes and uncovered background too.

        Raises:
            ConfigError: an unknown colour, or a filter that was loaded before the program was restarted.
        """
        if painting := self.paintings.get((choice.name, source)):
            return painting.baked.for_clip
        if choice.name in self.styles:
            return None
        if choice.name.startswith((OWN_PREFIX, STYLE_PREFIX)):
            if choice.name not in self._user_filters:
                raise ConfigError("page", "This filter is no longer loaded", "load it again")
            return self._user_filters[choice.name]
        return _ready_made(choice.name) if choice.strength > 0 else None

    def has_run(self, choice: Choice) -> bool:
        """Return whether a run can make a choice for one face."""
        return self.find(choice) is None or (choice.name in self.tiles and self.tiles[choice.name].has_run)

    def label(self, name: str) -> str:
        """Return what an edit is called in the names of results."""
        tile = self.tiles.get(ALIASES.get(name, name))
        if tile is None:
            return " ".join(reversed(name.split(":"))).lower()
        return (tile.title if tile.parts else tile.label).lower()


def _group_of(layer: Layer) -> str:
    if isinstance(layer, HairColour) and layer.only_grey:  # a part of looking younger
        return ""
    return LAYER_GROUPS.get(type(layer), "")


@lru_cache(maxsize=64)
def _ready_made(name: str) -> Filter | None:
    kind = name.partition(":")[0]
    # Only known names reach the catalogue, which would take any other for a path.
    if ALIASES.get(kind, kind) in filter_names() and "." not in name:
        return find_filter(name)
    requests = parse_text(name).requests
    return filter_for_requests(requests) if all(request.filter for request in requests) else None
