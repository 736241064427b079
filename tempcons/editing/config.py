"""Edit settings: how an edit is defined for each generator family, and stacks of edits."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import asdict, dataclass, field, replace
from pathlib import Path
from typing import Any, Literal

import yaml

from tempcons.errors import ConfigError, check_number, near_names
from tempcons.results import Domain, Part, Span
from tempcons.settings.help import CONF
from tempcons.settings.old_names import without_gone
from tempcons.settings.prompts import check_length
from tempcons.settings.retouch import Retouch
from tempcons.settings.surface import SurfaceConfig
from tempcons.settings.text.parser import parse_text, retouches_for_prompt
from tempcons.training.settings import Schedule
from tempcons.weights.registry import entries

EDIT_CONF_DIR = CONF / "edit"
# Kinds of edits, and whether they leave the generator's domain.
KINDS: dict[str, Domain] = dict.fromkeys(
    ("direction", "ganspace", "sefa", "words", "style", "style_text", "mapper", "mapper_text", "transformer"), "in"
)
KINDS |= dict.fromkeys(("generator", "generator_text", "generator_examples", "checkpoint"), "out")
MAX_STRENGTH = 100  # far beyond any value that still gives a face
TIMES = ("from", "to", "fade")  # the settings that make up the span
STYLE_CLIP = "clip-vit-b-32"  # StyleCLIP measured the relevance of style channels with this model
TEXT_MODEL_WEIGHTS = ("siglip-text", "siglip-pieces")  # the text encoder and its tokenizer


@dataclass(frozen=True)
class EditSource:
    """The definition of an edit for one generator family."""

    # In-domain: "direction" (in W+), "ganspace" or "sefa" (a component), "words" (a text prompt), "style" (a direction
    # in style space), "style_text" (the same from two prompts), "mapper" (StyleCLIP), "mapper_text" (trained here),
    # "transformer" (Latent Transformer). Out-of-domain: "generator" (weight differences), "generator_text" (trained
    # here), "generator_examples" (learned from pictures), "checkpoint" (a whole adapted generator).
    kind: str
    weights: str = ""  # name of the weights; empty for the user's own file, ``edit.file``
    strength: float = 1.0  # default scale of the change
    # The part that it changes: the band around the "eyes" (glasses), the "face", or the "head" with its hair.
    part: Part = "face"
    is_surface: bool = False  # makes it a surface edit if its file sets no ``layer``
    # Text-driven training changes only the layers from this W+ row on; earlier rows define the person's shape.
    first_layer: int = 0

    def __post_init__(self) -> None:
        if self.kind not in KINDS:
            raise ConfigError("config", f"no kind of edit {self.kind!r}", near_names(self.kind, KINDS))
        check_number("edit: first_layer", self.first_layer, 0)


@dataclass(frozen=True)
class TextTrainingConfig:
    """Settings for training a generator or a mapper towards a text prompt."""

    steps: int
    batch: int  # images per step
    lr: float
    lambda_direction: float = 0.0  # directional CLIP loss from ``edit.source`` to ``edit.target`` (StyleGAN-NADA)
    lambda_global: float = 0.0  # global CLIP loss towards ``edit.target`` (StyleCLIP)
    lambda_l2: float = 0.0  # mean squared change of the codes; only for a mapper
    schedule: Schedule = "constant"  # of the learning rate
    clip: dict[str, float] = field(default_factory=lambda: {STYLE_CLIP: 1.0})  # loss weight of each CLIP model

    def __post_init__(self) -> None:
        for name, low in {"steps": 1, "batch": 1, "lambda_direction": 0, "lambda_global": 0, "lambda_l2": 0}.items():
            check_number(f"edit.training.{name}", getattr(self, name), low)
        check_number("edit.training.lr", self.lr, 0, above=True)
        if not self.clip or not self.lambda_direction + self.lambda_global:
            hint = "set clip, and lambda_direction or lambda_global"
            raise ConfigError("config", "edit.training has no loss", hint)


@dataclass(frozen=True)
class EditConfig:
    """A single edit, or a stack of edits."""

    name: str
    description: str
    # Its definition for each family; None if the family doesn't have it.
    mobile: EditSource | None = None
    ffhq: EditSource | None = None
    strength: float = 1.0  # multiplies the default strength; a negative value reverses the edit
    file: str | None = None  # the user's own direction, mapper, style or generator
    examples: str | None = None  # folder of portraits that a style is learned from
    steps: int = 400  # of that training
    component: int = 0  # of GANSpace or SeFa, from 0
    rows: list[int] | None = None  # W+ rows that a direction moves; None for all
    # Text prompts that describe the face before and after the edit.
    source: str = ""
    target: str = ""
    threshold: float = 0.1  # style channels that are less relevant to the prompt are left unchanged
    training: TextTrainingConfig | None = None
    stack: list[EditConfig] = field(default_factory=list)  # if set, these edits are applied in order instead
    # How the edit is composited. "auto" depends on ``target`` (:mod:`tempcons.settings.text.scope`). None is an
    # accessory if the edit adds glasses, and otherwise a replacement.
    layer: Literal["surface", "accessory", "replacement", "auto"] | None = None
    # Overrides ``layer`` when the strength is negative.
    reversed_layer: Literal["surface", "accessory", "replacement", "auto"] | None = None
    tinted: bool = False  # force dark lenses, since the generator's can be hard to tell from dark skin
    surface: SurfaceConfig = field(default_factory=SurfaceConfig)
    check_result: bool = False  # test on one frame whether ``target`` shows, and adapt the strength
    protected_region: Literal["face", "upper_face"] | None = None  # what a replacement leaves as it is
    retouch: list[Retouch] = field(default_factory=list)  # added to the generator's edit, at a positive strength
    span: Span = field(default_factory=Span)  # when the edit is visible in the video; a stack has one span

    def __post_init__(self) -> None:
        if not abs(self.strength) <= MAX_STRENGTH:
            raise ConfigError("config", f"edit.strength = {self.strength:g}", f"up to {MAX_STRENGTH}, 1 is usual")
        check_number("edit.component", self.component, 0)
        check_number("edit.steps", self.steps, 1)
        check_number("edit.threshold", self.threshold, 0)
        if [part.domain for part in self.stack].count("out") > 1:
            finding = f"{self.name}: more than one of these edits brings its own generator"
            raise ConfigError("config", finding, "keep only one of them")

    @property
    def domain(self) -> Domain:
        """The domain: "out" if any part uses an adapted generator, otherwise "in"."""
        kinds = [source.kind for part in self.parts for source in (part.mobile, part.ffhq) if source]
        return "out" if any(KINDS[kind] == "out" for kind in kinds) else "in"

    @property
    def has_own_style(self) -> bool:
        """Whether ``file`` takes the place of a style's weights."""
        return self.file is not None and self.domain == "out"

    @property
    def prompt_retouches(self) -> tuple[Retouch, ...]:
        """The retouches that take the generator's place for a prompt such as "blond hair"; none for other edits."""
        return retouches_for_prompt(self.target) if self.layer == "auto" and self.strength > 0 else ()

    @property
    def parts(self) -> list[EditConfig]:
        """The single edits in the order of application; an edit with its own generator comes first."""
        stack = [replace(part, strength=self.strength * part.strength) for part in self.stack]
        return sorted(stack, key=lambda part: part.domain, reverse=True) or [self]

    def source_for(self, family: str) -> EditSource:
        """Return the definition of a single edit for a family.

        Raises:
            ConfigError: the family has no such edit, or a file or text is missing.
        """
        sources = {"mobile": self.mobile, "ffhq": self.ffhq}
        source = sources.get(family)
        if source is None:
            known = ", ".join(f"family={name}" for name, other in sources.items() if other)
            raise ConfigError("edit", f"{self.name} does not exist for family={family}", f"choose {known}")
        if self.file is not None and not Path(self.file).is_file():
            raise ConfigError("edit", f"no file {self.file}", "set edit.file to a path")
        if source.kind == "generator_examples" and (self.examples is None) == (self.file is None):
            hint = "set either edit.examples=FOLDER to learn a style, or edit.file=PATH to use a learned one"
            raise ConfigError("edit", f"edit.examples = {self.examples}, edit.file = {self.file}", hint)
        texts = self.source.strip(), self.target.strip()
        if source.kind.endswith(("_text", "words")) and (not all(texts) or texts[0] == texts[1]):
            finding = f"edit.source = {self.source!r}, edit.target = {self.target!r}"
            raise ConfigError("edit", finding, "two different texts, such as photo and sketch")
        return source

    def cache_key(self, family: str) -> dict[str, Any]:
        """Return the values that a single edit's result depends on, apart from the contents of its files."""
        fields = ("strength", "component", "rows", "source", "target", "threshold")
        return {name: getattr(self, name) for name in fields} | {"kind": asdict(self.source_for(family))}

    def check(self, family: str, inversion: str) -> None:
        """Raise ConfigError unless the family has the edit, its settings are complete, and the inversion suits it."""
        kinds = [part.source_for(family).kind for part in self.parts]
        if "checkpoint" in kinds and inversion == "pti":
            finding = f"edit={self.name} brings its own generator, inversion=pti tunes another"
            raise ConfigError("config", finding, "take inversion=restyle_psp, as the paper does (Section 4.2)")

    def official_weights(self, family: str) -> list[str]:
        """Return the names of the weights that the edit needs to download.

        Raises:
            WeightsError: the edit also needs the CLIP package, which isn't installed.
        """
        names: list[str] = []
        for part in self.parts:
            source = part.source_for(family)
            if source.kind.endswith("_text"):
                from tempcons.networks.clip import require_package  # loads PyTorch

                require_package()
            names += [source.weights] if source.weights in entries() and not part.has_own_style else []
            names += [STYLE_CLIP] if source.kind == "style_text" else []
            names += TEXT_MODEL_WEIGHTS if source.kind == "words" else []
            names += part.training.clip if part.training else []
        return list(dict.fromkeys(names))


def parse_edit(values: dict[str, Any], build: Callable[[type, dict[str, Any], str], Any]) -> EditConfig:
    """Build the chosen edit. The parts of ``edit.stack=[smile,beard:0.5]`` are read from their files in conf/edit.

    Raises:
        ConfigError: an unknown edit, or invalid settings.
    """
    span = Span.parse(values)
    values = {name: value for name, value in values.items() if name not in TIMES} | {"span": span}
    if "stack" not in values:
        return build(EditConfig, values, "edit")
    stack = [values["stack"]] if isinstance(values["stack"], str) else values["stack"]
    parts = [part for item in stack for part in _parse_stack_item(str(item), values)]
    if not parts:
        raise ConfigError("config", "edit.stack names no edits", "such as edit.stack=[smile,beard:0.5]")
    name = "+".join(part["name"] for part in parts)
    return build(EditConfig, {**values, "name": name, "stack": parts}, "edit")


def _parse_stack_item(item: str, shared: dict[str, Any]) -> list[dict[str, Any]]:
    """Return the settings of the edits that NAME or NAME:STRENGTH asks for; ``shared`` overrides their own values.

    If NAME is free text, it resolves to the edits that it names in everyday words, or else to ``edit=words``.
    """
    check_length("an edit", item)
    name, _, strength = item.partition(":")
    try:
        factor = float(strength or 1)
    except ValueError as error:
        raise ConfigError("config", f"edit.stack: {item}", "NAME or NAME:STRENGTH expected") from error
    known = [path.stem for path in EDIT_CONF_DIR.glob("*.yaml") if path.stem != "stack"]
    parts = []
    for request in parse_text(name, known):
        edit, is_prompt = request.edit, request.is_prompt
        if edit not in known and not is_prompt:
            raise ConfigError("config", f"edit.stack: no edit {edit!r}", near_names(edit, known))
        values = yaml.safe_load((EDIT_CONF_DIR / f"{'words' if is_prompt else edit}.yaml").read_text(encoding="utf-8"))
        values |= {key: shared[key] for key in values if key in shared and key not in ("name", "description")}
        values |= {"name": edit, "target": edit} if is_prompt else {}
        if "???" in values.values():
            raise ConfigError("config", f"edit.stack: {edit} lacks a setting", "such as +edit.file=PATH")
        parts.append({**without_gone(values, "edit."), "strength": request.strength * factor})
    return parts
