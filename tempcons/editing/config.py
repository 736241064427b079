"""Settings of edits: what an edit is in each family, and several at once."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import asdict, dataclass, field, replace
from pathlib import Path
from typing import Any, Literal

import yaml

from tempcons.errors import ConfigError, check_number, near_names
from tempcons.networks.clip import require_package
from tempcons.results import Domain, Part, Span
from tempcons.settings.cli import CONF
from tempcons.settings.edit_names import Request, resolve
from tempcons.settings.prompts import check_length
from tempcons.settings.quoting import is_description
from tempcons.settings.surface import SurfaceConfig
from tempcons.training.settings import Schedule
from tempcons.weights.registry import entries

FILES = CONF / "edit"
# Kinds of edits, and whether they leave the generator's domain.
KINDS: dict[str, Domain] = dict.fromkeys(
    ("direction", "ganspace", "sefa", "words", "style", "style_text", "mapper", "mapper_text", "transformer"), "in"
)
KINDS |= dict.fromkeys(("generator", "generator_text", "checkpoint"), "out")
MOST_STRENGTH = 100  # far beyond any face
TIMES = ("from", "to", "fade")  # together they are the span
STYLE_CLIP = "clip-vit-b-32"  # StyleCLIP measured the relevance of style channels in its features
WORDS = ("siglip-text", "siglip-pieces")


@dataclass(frozen=True)
class EditSource:
    """What an edit is in one family."""

    # in-domain "direction" in W+, "ganspace" or "sefa" (a component), "words" (what a text says), "style" (a direction
    # in style space), "style_text" (one from two texts), "mapper" (StyleCLIP), "mapper_text" (trained here) or
    # "transformer" (Latent Transformer); out-of-domain "generator" (weight differences), "generator_text" (trained
    # here) or "checkpoint" (a whole adapted generator)
    kind: str
    weights: str = ""  # name of its file; empty: the user's own, ``edit.file``
    strength: float = 1.0  # usual factor of the change
    # what it edits: glasses, with what is around the "eyes", the "face", or the "head" with its hair
    part: Part = "face"
    own_lips: bool = False  # in a file that names no ``layer``: it is a surface edit
    # a training towards a text changes the generator from this row of the codes on; those before it hold the person's
    # shape
    first_layer: int = 0

    def __post_init__(self) -> None:
        if self.kind not in KINDS:
            raise ConfigError("config", f"no kind of edit {self.kind!r}", near_names(self.kind, KINDS))
        check_number("edit: first_layer", self.first_layer, 0)


@dataclass(frozen=True)
class TextTrainingConfig:
    """How a generator or a mapper is trained towards a text."""

    steps: int
    batch: int  # images in a step
    lr: float
    lambda_direction: float = 0.0  # images change as ``edit.source`` does to ``edit.target`` (StyleGAN-NADA)
    lambda_global: float = 0.0  # images are like ``edit.target`` (StyleCLIP)
    lambda_l2: float = 0.0  # mean squared change of the codes, of a mapper
    schedule: Schedule = "constant"  # of the learning rate
    clip: dict[str, float] = field(default_factory=lambda: {STYLE_CLIP: 1.0})  # weights of the CLIP networks by name

    def __post_init__(self) -> None:
        for name, least in {"steps": 1, "batch": 1, "lambda_direction": 0, "lambda_global": 0, "lambda_l2": 0}.items():
            check_number(f"edit.training.{name}", getattr(self, name), least)
        check_number("edit.training.lr", self.lr, 0, above=True)
        if not self.clip or not self.lambda_direction + self.lambda_global:
            hint = "set clip, and lambda_direction or lambda_global"
            raise ConfigError("config", "edit.training has no loss", hint)


@dataclass(frozen=True)
class EditConfig:
    """An edit, or several at once."""

    name: str
    description: str
    # what it is in these families; None: it doesn't exist there
    mobile: EditSource | None = None
    ffhq: EditSource | None = None
    strength: float = 1.0  # factor of the usual strength; a negative one goes the other way
    file: str | None = None  # the user's own direction, mapper or generator
    component: int = 0  # of GANSpace or SeFa, from 0
    rows: list[int] | None = None  # rows of the codes that a direction moves; None: all
    # texts that say what changes to what
    source: str = ""
    target: str = ""
    threshold: float = 0.1  # style channels of smaller relevance to a text stay as they are
    training: TextTrainingConfig | None = None
    stack: list[EditConfig] = field(default_factory=list)  # edits applied one after the other, in place of one
    # how it is composited; "auto": a surface unless ``target`` names hair, headwear, eyes or teeth; None: an
    # accessory if it adds glasses, else a replacement
    layer: Literal["surface", "accessory", "replacement", "auto"] | None = None
    reversed_layer: Literal["surface", "accessory", "replacement", "auto"] | None = (
        None  # another, for a negative strength
    )
    tinted: bool = False  # an accessory's lenses are dark, even where the generator's can't be told from dark skin
    surface: SurfaceConfig = field(default_factory=SurfaceConfig)
    span: Span = field(default_factory=Span)  # when the change shows in whole frames; of a stack, that of all

    def __post_init__(self) -> None:
        if not abs(self.strength) <= MOST_STRENGTH:
            raise ConfigError("config", f"edit.strength = {self.strength:g}", f"up to {MOST_STRENGTH}, 1 is usual")
        check_number("edit.component", self.component, 0)
        check_number("edit.threshold", self.threshold, 0)
        if [part.domain for part in self.stack].count("out") > 1:
            found = f"{self.name}: two of these bring a generator of their own"
            raise ConfigError("config", found, "leave one of them")

    @property
    def domain(self) -> Domain:
        """Out-of-domain if an adapted generator takes part, else in-domain."""
        kinds = [source.kind for part in self.parts for source in (part.mobile, part.ffhq) if source]
        return "out" if any(KINDS[kind] == "out" for kind in kinds) else "in"

    @property
    def parts(self) -> list[EditConfig]:
        """The edits to apply, one after the other; one that brings its own generator comes first."""
        stack = [replace(part, strength=self.strength * part.strength) for part in self.stack]
        return sorted(stack, key=lambda part: part.domain, reverse=True) or [self]

    def source_for(self, family: str) -> EditSource:
        """What a single edit is in a family.

        Raises:
            ConfigError: the family has no such edit, or a file or text is missing.
        """
        sources = {"mobile": self.mobile, "ffhq": self.ffhq}
        source = sources.get(family)
        if source is None:
            known = ", ".join(f"family={name}" for name, found in sources.items() if found)
            raise ConfigError("edit", f"{self.name} does not exist for family={family}", f"choose {known}")
        if self.file is not None and not Path(self.file).is_file():
            raise ConfigError("edit", f"no file {self.file}", "set edit.file to a path")
        texts = self.source.strip(), self.target.strip()
        if source.kind.endswith(("_text", "words")) and (not all(texts) or texts[0] == texts[1]):
            found = f"edit.source = {self.source!r}, edit.target = {self.target!r}"
            raise ConfigError("edit", found, "two different texts, such as photo and sketch")
        return source

    def cache_key(self, family: str) -> dict[str, Any]:
        """What a single edit depends on, apart from the contents of its files."""
        read = ("strength", "component", "rows", "source", "target", "threshold")
        return {name: getattr(self, name) for name in read} | {"kind": asdict(self.source_for(family))}

    def check(self, family: str, inversion: str) -> None:
        """Raise ConfigError unless a family has the edit, all settings are there and the inversion fits."""
        kinds = [part.source_for(family).kind for part in self.parts]
        if "checkpoint" in kinds and inversion == "pti":
            found = f"edit={self.name} brings its own generator, inversion=pti tunes another"
            raise ConfigError("config", found, "take inversion=restyle_psp, as the paper does (Section 4.2)")

    def official_weights(self, family: str) -> list[str]:
        """Names of the downloads it needs.

        Raises:
            WeightsError: it needs CLIP's package too, which isn't installed.
        """
        names: list[str] = []
        for part in self.parts:
            source = part.source_for(family)
            if source.kind.endswith("_text"):
                require_package()
            names += [source.weights] if source.weights in entries() else []
            names += [STYLE_CLIP] if source.kind == "style_text" else []
            names += WORDS if source.kind == "words" else []
            names += part.training.clip if part.training else []
        return list(dict.fromkeys(names))


def parse_edit(values: dict[str, Any], build: Callable[[type, dict[str, Any], str], Any]) -> EditConfig:
    """The chosen edit; those of ``edit.stack=[smile,beard:0.5]`` are read from their files in conf/edit.

    Raises:
        ConfigError: an unknown edit, or wrong settings.
    """
    span = Span.parse(values)
    values = {name: value for name, value in values.items() if name not in TIMES} | {"span": span}
    if "stack" not in values:
        return build(EditConfig, values, "edit")
    stack = [values["stack"]] if isinstance(values["stack"], str) else values["stack"]
    parts = [part for item in stack for part in _stacked(str(item), values)]
    if not parts:
        raise ConfigError("config", "edit.stack names no edits", "such as edit.stack=[smile,beard:0.5]")
    name = "+".join(part["name"] for part in parts)
    return build(EditConfig, {**values, "name": name, "stack": parts}, "edit")


def _stacked(item: str, shared: dict[str, Any]) -> list[dict[str, Any]]:
    """Settings of the edits that NAME or NAME:STRENGTH asks for; ``shared`` overrides those that an edit has.

    A text in place of the name stands for the edits that it names in everyday words, else for ``edit=words``.
    """
    check_length("an edit", item)
    name, _, strength = item.partition(":")
    try:
        factor = float(strength or 1)
    except ValueError as error:
        raise ConfigError("config", f"edit.stack: {item}", "NAME or NAME:STRENGTH expected") from error
    known = [path.stem for path in FILES.glob("*.yaml") if path.stem != "stack"]
    parts = []
    for edit, is_prompt, sign in resolve(name, known) or [Request(name, is_description(name, known))]:
        if edit not in known and not is_prompt:
            raise ConfigError("config", f"edit.stack: no edit {edit!r}", near_names(edit, known))
        values = yaml.safe_load((FILES / f"{'words' if is_prompt else edit}.yaml").read_text(encoding="utf-8"))
        values |= {key: shared[key] for key in values if key in shared and key not in ("name", "description")}
        values |= {"name": edit, "target": edit} if is_prompt else {}
        if "???" in values.values():
            raise ConfigError("config", f"edit.stack: {edit} lacks a setting", "such as +edit.file=PATH")
        parts.append({**values, "strength": sign * factor})
    return parts
