"""``people=[smile,older]``: an edit for each person of a clip."""

import re
from typing import Any

from tempcons.errors import ConfigError

SHARED = ("strength", "from", "to", "fade")  # of edit, which people have in common
PERSON = re.compile(r"(?P<edits>[^@]+)(@(?P<x>\d+)x(?P<y>\d+))?")


def settings_per_person(composed: dict[str, Any]) -> list[dict[str, Any]]:
    """The composed settings for each person in turn; as they are without ``people``.

    Raises:
        ConfigError: an entry that can't be read, or settings that are for a single face.
    """
    people = composed.get("people")
    if people is None:
        return [composed]
    if composed["phase"] != "full" or composed["align"]["landmarks_path"]:
        remedy = "it needs phase=full, and finds the faces itself: align.landmarks_path=null"
        raise ConfigError("config", f"people = {people}", remedy)
    if not isinstance(people, list) or not people:
        raise ConfigError("config", f"people = {people!r}", "a list expected, such as people=[smile,older]")
    return [_person(composed, number, str(text)) for number, text in enumerate(people)]


def _person(composed: dict[str, Any], number: int, text: str) -> dict[str, Any]:
    """Settings for ``smile``, ``smile+beard:0.5``, or ``smile@320x180``: the face at that place, in px."""
    found = PERSON.fullmatch(text)
    if found is None:
        raise ConfigError("config", f"people: {text!r}", "an edit, smile+beard:0.5, or smile@320x180 by place")
    align = {**composed["align"], "face": number}
    if found["x"]:
        align["face_box"] = face_box_at(int(found["x"]), int(found["y"]))
    if align["on_missing"] == "error":  # people come and go
        align["on_missing"] = "keep_original"
    shared = {name: composed["edit"][name] for name in SHARED if name in composed["edit"]}
    edit = {**shared, "name": "stack", "description": "", "stack": found["edits"].split("+")}
    # A look's colours are for one face, not for the frame that others share.
    return {**composed, "align": align, "edit": edit, "stitch": {**composed["stitch"], "recolour": False}}


def face_box_at(x: int, y: int) -> list[float]:
    """``align.face_box`` for the face at a point."""
    return [x - 1.0, y - 1.0, x + 1.0, y + 1.0]
