"""Edit settings: an edit's editor for the run's family, how it is composited, and stacks of edits."""

from __future__ import annotations

from dataclasses import dataclass, field, replace
from typing import Any, Literal

from tempcons.base.cache import component_key
from tempcons.compositing.effect_settings.retouch import Retouch
from tempcons.compositing.effect_settings.surface import SurfaceConfig
from tempcons.consistency.edited_video import Domain, Level
from tempcons.editing.editor import Editor
from tempcons.editing.sentences.parser import retouches_for_prompt
from tempcons.errors import ConfigError
from tempcons.faces.region import Part
from tempcons.video.span import Span

MAX_STRENGTH = 100  # far beyond any value that still gives a face
TIMES = ("from", "to", "fade")  # the settings that make up the span


@dataclass(frozen=True)
class EditSource:
    """The definition of an edit for one generator family."""

    editor: Editor
    strength: float = 1.0  # the usual scale of the change
    # The part that the edit changes: the band around the "eyes" (glasses), the "face", or the "head" with its hair.
    part: Part = "face"
    is_surface: bool = False  # whether the edit is a surface when its file sets no ``layer``
    # The levels of the paper's MLP, unless the editor has its own. The authors take those of their mapper for glasses.
    mapper_levels: tuple[Level, ...] = ("coarse", "medium")


@dataclass(frozen=True)
class EditConfig:
    """A single edit, or a stack of edits."""

    name: str
    description: str = ""
    definition: EditSource | None = None  # None for a stack
    strength: float = 1.0  # multiplies the usual strength; a negative value reverses the edit
    # Text prompts that describe the face before and after the edit.
    source: str = ""
    target: str = ""
    stack: list[EditConfig] = field(default_factory=list)  # if set, these edits are applied in order instead
    recipes: dict[str, dict[str, Any]] = field(default_factory=dict)  # values that each recipe takes for this edit
    # How the edit is composited. "auto" depends on ``target`` (:mod:`tempcons.editing.sentences.scope`). None is an
    # accessory if the edit adds glasses, and otherwise a replacement.
    layer: Literal["surface", "accessory", "replacement", "auto"] | None = None
    # Overrides ``layer`` when the strength is negative.
    reversed_layer: Literal["surface", "accessory", "replacement", "auto"] | None = None
    tinted: bool = False  # force dark lenses; generated lenses can be hard to tell from dark skin
    surface: SurfaceConfig = field(default_factory=SurfaceConfig)
    check_result: bool = False  # test on one frame whether ``target`` shows, and adapt the strength
    protected_region: Literal["face", "upper_face"] | None = None  # what a replacement leaves as it is
    retouch: list[Retouch] = field(default_factory=list)  # added to the generator's edit, at a positive strength
    span: Span = field(default_factory=Span)  # when the edit is visible in the video; a stack has one span

    def __post_init__(self) -> None:
        if not abs(self.strength) <= MAX_STRENGTH:
            raise ConfigError("config", f"edit.strength = {self.strength:g}", f"use {MAX_STRENGTH} at most; 1 is usual")
        if [part.domain for part in self.stack].count("out") > 1:
            finding = f"{self.name}: more than one of these edits brings its own generator"
            raise ConfigError("config", finding, "keep only one of them")

    @property
    def single(self) -> EditSource:
        """The definition of an edit that is no stack."""
        assert self.definition is not None, f"{self.name} is a stack"
        return self.definition

    @property
    def editor(self) -> Editor:
        """The editor of a single edit."""
        return self.single.editor

    @property
    def total_strength(self) -> float:
        """The strength that the editor of a single edit is loaded at."""
        return self.strength * self.single.strength

    @property
    def domain(self) -> Domain:
        """The domain: "out" if any part uses an adapted generator, otherwise "in"."""
        return "out" if any(part.editor.domain == "out" for part in self.parts) else "in"

    @property
    def prompt_retouches(self) -> tuple[Retouch, ...]:
        """The retouches that take the generator's place for a prompt such as "blond hair"; none for other edits."""
        return retouches_for_prompt(self.target) if self.layer == "auto" and self.strength > 0 else ()

    @property
    def parts(self) -> list[EditConfig]:
        """The single edits in the order of application; an edit with its own generator comes first."""
        stack = [replace(part, strength=self.strength * part.strength) for part in self.stack]
        return sorted(stack, key=lambda part: part.domain, reverse=True) or [self]

    def cache_key(self) -> dict[str, Any]:
        """Return what a single edit's result depends on, apart from the weights that its editor loads by name."""
        return {"strength": self.strength, "usual": self.single.strength, "editor": component_key(self.editor)}

    def official_weights(self) -> list[str]:
        """Return the names of the weights that the edit needs to download.

        Raises:
            WeightsError: the edit also needs the CLIP package, which isn't installed.
        """
        return list(dict.fromkeys(name for part in self.parts for name in part.editor.downloads()))
