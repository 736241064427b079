"""Whom each filter is for: ``beard`` is for the faces that the settings select, and ``beard@320x180`` for one face."""

import os
import re
from collections import defaultdict
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field

from tempcons.base.settings.per_person import face_box_at
from tempcons.errors import ConfigError
from tempcons.faces.tracking.selection import PersonChoice
from tempcons.studio.filters.catalogue import find_filter
from tempcons.studio.filters.filter import Filter, stack

PLACED = re.compile(r"(?P<filter>.+)@(?P<place>\d+x\d+)")


@dataclass(frozen=True)
class PersonFilter:
    """A filter, and whom it edits."""

    filter: Filter
    place: str = ""  # a pixel on the face where it is first seen, such as "320x180"; empty leaves it to the settings
    # Filters for single people, by their number in one clip, which replace ``filter``.
    by_person: Mapping[int, Filter] = field(default_factory=dict)

    @property
    def person(self) -> PersonChoice | None:
        """The face at ``place``; None without a place."""
        return PersonChoice(box=face_box_at(*map(int, self.place.split("x")))) if self.place else None


def name_of(filters: Sequence[PersonFilter]) -> str:
    """Return one name for the filters of all people."""
    return "+".join(chosen.filter.name for chosen in filters)


def split_place(text: str) -> tuple[str, str]:
    """Split ``beard@320x180`` into the filter and the place, which may be empty. An existing file is never split."""
    match = None if os.path.exists(text) else PLACED.fullmatch(text)
    return (match["filter"], match["place"]) if match else (text, "")


def with_place(text: str, place: str) -> str:
    """Invert :func:`split_place`."""
    return f"{text}@{place}" if place else text


def find_filters(texts: Sequence[str]) -> list[PersonFilter]:
    """Load filters as :func:`find_filter` does, and stack those with the same place.

    Raises:
        TempconsError: there is no filter, one can't be loaded, or only some have a place.
    """
    if not texts:
        raise ConfigError("filter", "no filter is given", "name one, such as beard")
    by_place = defaultdict[str, list[Filter]](list)
    for name, place in map(split_place, texts):
        by_place[place].append(find_filter(name))
    if "" in by_place and len(by_place) > 1:
        finding = f"{by_place[''][0].name} has no place, but other filters have one"
        raise ConfigError("filter", finding, "give each filter a pixel on its face, as in beard@320x180")
    return [PersonFilter(stack(filters), place) for place, filters in by_place.items()]
