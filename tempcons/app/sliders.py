"""Which edits the page offers, under which names, how far their sliders go, and what they mean."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass

import yaml

from tempcons.config import build_dataclass
from tempcons.editing.config import EditConfig, parse_edit
from tempcons.settings.cli import CONF

# What is known of edits, in the order of the page: their names for people, and the strengths between which faces still
# look real, found by looking at three people. An edit that is missing here comes last, from 0 to its usual strength.
KNOWN = {
    "smile": ("Smile", -0.6, 1.1),
    "surprised": ("Surprised", 0.0, 1.0),
    "angry": ("Angry", 0.0, 1.0),
    "eyeglasses": ("Glasses", 0.0, 1.25),
    "sunglasses": ("Sunglasses", 0.0, 1.0),
    "beard": ("Beard", 0.0, 1.0),
    "younger": ("Younger", 0.0, 1.0),
    "older": ("Older", 0.0, 0.85),
    "feminine": ("Feminine", 0.0, 1.0),
    "masculine": ("Masculine", 0.0, 1.25),
    "glasses_off": ("Glasses off", 0.0, 1.0),
    "beard_off": ("Beard off", 0.0, 1.0),
    "nada_pixar": ("Cartoon", 0.0, 0.8),
    "nada_sketch": ("Sketch", 0.0, 1.0),
}
# Edits that are each other's opposite share a slider.
OPPOSITES = {"older": "younger", "masculine": "feminine"}
KINDS = ("direction", "mapper")
LOOKS = ("generator", "checkpoint")  # one at a time


@dataclass(frozen=True)
class Slider:
    """An edit from ``low`` to ``high``."""

    # names of the edit, and of the one that takes its place below 0, if there is any
    plus: str
    minus: str
    # the same for people
    title: str
    minus_title: str
    low: float
    high: float
    is_look: bool  # only one of these at a time


def sliders(family: str) -> list[Slider]:
    """One for each edit that a family has without more settings; looks last."""
    looks = {}
    for path in sorted((CONF / "edit").glob("*.yaml")):
        values = yaml.safe_load(path.read_text(encoding="utf-8"))
        source = values.get(family) or {}
        if source.get("weights") and source["kind"] in KINDS + LOOKS and "component" not in values:
            looks[values["name"]] = source["kind"] in LOOKS
    minus = {plus: name for plus, name in OPPOSITES.items() if looks.keys() >= {name, plus}}
    order, found = [*KNOWN, *looks], []
    for name in sorted(looks.keys() - minus.values(), key=lambda name: (looks[name], order.index(name))):
        other = minus.get(name, "")
        (title, low, high), (other_title, _, lowest) = known(name), known(other)
        found.append(Slider(name, other, title, other_title, -lowest if other else low, high, looks[name]))
    return found


def known(edit: str) -> tuple[str, float, float]:
    """An edit's name for people, and its least and greatest strength."""
    return KNOWN.get(edit, (edit.replace("_", " ").capitalize(), 0.0, 1.0))


def edit_of(stack: Sequence[str], span: Mapping[str, str | None] | None = None) -> EditConfig:
    """What ``edit.stack`` with these edits means, with ``edit.from``, ``edit.to`` and ``edit.fade``."""
    return parse_edit({"name": "stack", "description": "", "stack": list(stack), **(span or {})}, build_dataclass)
