"""Edit settings: an edit's editor for the run's family, how it is composited, and stacks of edits."""

from collections.abc import Callable
from dataclasses import dataclass, field, replace
from typing import TYPE_CHECKING, Any, Literal, NamedTuple

from tempcons.base.cache import component_key
from tempcons.base.settings.edit_texts import check_length
from tempcons.compositing.settings import LayerKind, LayerSpec, ReadyLayer, SurfaceConfig
from tempcons.consistency.edited_video import Domain, Level
from tempcons.editing.editor import Editor
from tempcons.errors import ConfigError
from tempcons.faces.region import Part
from tempcons.video.span import Span

if TYPE_CHECKING:
    import numpy as np

    from tempcons.faces.geometry import Geometry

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


class Trial(NamedTuple):
    """One frame of a person, on which an edit can be tried before the phases spend minutes on it."""

    geometry: Geometry  # of that frame alone
    frame: np.ndarray  # (H, W, 3) uint8
    composite: Callable[[EditConfig], np.ndarray]  # returns the frame with an edit, as in a draft


@dataclass(frozen=True)
class EditConfig:
    """A single edit, or a stack of edits. A subclass may choose other layers, and check its texts and its result."""

    name: str
    description: str = ""
    definition: EditSource | None = None  # None for a stack
    strength: float = 1.0  # multiplies the usual strength; a negative value reverses the edit
    # Text prompts that describe the face before and after the edit.
    source: str = ""
    target: str = ""
    stack: list[EditConfig] = field(default_factory=list)  # if set, these edits are applied in order instead
    recipes: dict[str, dict[str, Any]] = field(default_factory=dict)  # values that each recipe takes for this edit
    # How the edit is composited; see :attr:`layer_kind`. "auto" leaves that to a subclass.
    layer: Literal["surface", "accessory", "replacement", "auto"] | None = None
    reversed_layer: Literal["surface", "accessory", "replacement", "auto"] | None = None  # for a negative strength
    force: bool = False  # take off glasses or a beard even if none are found
    tinted: bool = False  # force dark lenses; generated lenses can be hard to tell from dark skin
    surface: SurfaceConfig = field(default_factory=SurfaceConfig)
    protected_region: Literal["face", "upper_face"] | None = None  # what a replacement leaves as it is
    span: Span = field(default_factory=Span)  # when the edit is visible in the video; a stack has one span
    # The settings within ``edit`` that a single edit was built from.
    read: frozenset[str] = field(default=frozenset(), compare=False, repr=False)

    def __post_init__(self) -> None:
        check_length("edit.source", self.source)
        check_length("edit.target", self.target)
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

    @property
    def requested_layer(self) -> Literal["surface", "accessory", "replacement", "auto"] | None:
        """The setting ``layer``, or ``reversed_layer`` where that applies."""
        return (self.reversed_layer if self.strength < 0 else None) or self.layer

    @property
    def layer_kind(self) -> LayerKind:
        """The kind of layer that the generator's images of a single in-domain edit become."""
        requested = self.requested_layer
        if requested is not None and requested != "auto":
            return requested
        if self.single.part == "eyes" and self.total_strength > 0:  # the edit adds glasses
            return "accessory"
        return "surface" if self.single.is_surface else "replacement"

    def layers(self, planned: LayerSpec) -> list[LayerSpec]:
        """Return the layers of a single edit, given the one that is planned for the generator's images."""
        return [planned]

    @property
    def stand_ins(self) -> list[ReadyLayer]:
        """The layers that do all of a single edit's work, so that it needs no generator."""
        return []

    def check_texts(self) -> None:
        """Raise ConfigError for a text that the editor can't read. A run calls this before it downloads weights."""

    def log_texts(self) -> None:
        """Log how the texts will act. A run calls this once it has the weights."""

    @property
    def result_check_weights(self) -> list[str]:
        """The names of the weights that :meth:`checked` may download. Without any, a run doesn't call it."""
        return []

    def checked(self, trial: Trial) -> EditConfig:
        """Try a single edit on a person, and return it with the settings that suit them."""
        return self
