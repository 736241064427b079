"""``people=[smile,older]``: an edit for each person of a clip."""

import re
from typing import Any

from tempcons.errors import ConfigError

SHARED = ("strength", "force", "from", "to", "fade")  # settings of ``edit`` that apply to all people
PERSON = re.compile(r"(?P<edits>[^@]+)(@(?P<x>\d+)x(?P<y>\d+))?")


def settings_per_person(composed: dict[str, Any]) -> list[dict[str, Any]]:
    """Return the composed settings for each person. Without ``people``, return the input as the only entry.

    Raises:
        ConfigError: an entry is malformed, or other settings support only a single face.
    """
    people = composed.get("people")
    if people is None:
        return [composed]
    if composed["phase"] != "full" or composed["align"]["landmarks_path"]:
        remedy = "it needs phase=full and align.landmarks_path=null"
        raise ConfigError("config", f"people = {people}", remedy)
    if not isinstance(people, list) or not people:
        raise ConfigError("config", f"people = {people!r}", "give a list, such as people=[smile,older]")
    return [_person_settings(composed, number, str(text)) for number, text in enumerate(people)]


def _person_settings(composed: dict[str, Any], number: int, text: str) -> dict[str, Any]:
    """Parse one entry: ``smile``, ``smile+beard:0.5``, or ``smile@320x180`` for the face at that pixel."""
    match = PERSON.fullmatch(text)
    if match is None:
        remedy = "write smile, smile+beard:0.5, or smile@320x180 for the face at that pixel"
        raise ConfigError("config", f"people: {text!r}", remedy)
    align = {**composed["align"], "face": number}
    if match["x"]:
        align["face_box"] = face_box_at(int(match["x"]), int(match["y"]))
    if align["on_missing"] == "error":  # people may enter and leave the frame
        align["on_missing"] = "keep_original"
    shared = {name: composed["edit"][name] for name in SHARED if name in composed["edit"]}
    edit = {**shared, "name": "stack", "description": "", "stack": match["edits"].split("+")}
    # A style must not recolour the whole frame, which other people share.
    return {**composed, "align": align, "edit": edit, "stitch": {**composed["stitch"], "recolour": False}}


def face_box_at(x: int, y: int) -> list[float]:
    """Return the ``align.face_box`` that selects the face at a pixel."""
    return [x - 1.0, y - 1.0, x + 1.0, y + 1.0]
