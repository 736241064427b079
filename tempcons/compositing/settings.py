"""Compositing settings. They are validated before torch is imported."""

from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Annotated, Literal, Protocol

from tempcons.base.settings.typed import NonNegative, Positive, PositiveCount, Range
from tempcons.errors import ConfigError

if TYPE_CHECKING:
    from tempcons.compositing.clip_layers import SceneLayers
    from tempcons.faces.geometry import Geometry

MAX_PER_SCENE = 10  # maximum number of reference frames in a scene
SurfaceRegion = Literal["face", "beard", "goatee", "moustache", "lips", "eyes"]


@dataclass(frozen=True)
class SurfaceConfig:
    """How much of the generator's edit a surface layer keeps."""

    displacement: NonNegative = 1.0  # factor for the change of shape; 0 keeps the person's own shape
    contrast: NonNegative = 1.0  # factor for added structure, such as wrinkles
    keep_tone: bool = False  # leave out the edit's change of the overall skin colour
    relief_only: bool = False  # keep only wrinkles and folds, without any change of colour or of broad shading
    region: SurfaceRegion = "face"  # the only part of the face that changes; "eyes" includes lids and brows


@dataclass(frozen=True)
class TuningConfig:
    """Settings of stitch tuning. Steps, learning rate and weights follow Tzaban et al. 2022."""

    steps: PositiveCount  # maximum number of optimiser steps on the first frames of a scene
    # maximum number of steps on later frames, which start from the previous frames' generator
    steps_after: PositiveCount
    batch: PositiveCount  # frames tuned together by one generator
    lr: Positive  # learning rate (Adam)
    lambda_border: NonNegative  # weight of the squared error to the source over the border
    lambda_content: NonNegative  # weight of the squared error to the edit over the rest of the face
    reach: NonNegative  # how far the border extends beyond the face, as a fraction of the crop's side
    edge: NonNegative  # width of the border where the face touches the crop's edge, as a fraction of the crop's side
    stop_levels: NonNegative  # stop early when the border's RMS error is this small (intensity, 0 to 255)
    warm_start: bool  # start from the previous frames' generator; false always starts from the untuned one

    def __post_init__(self) -> None:
        if self.reach + self.edge == 0 or max(self.reach, self.edge) > 0.25:
            finding = f"stitch.tuning has reach {self.reach} and edge {self.edge}"
            raise ConfigError("config", finding, "use fractions up to 0.25, not both 0")


@dataclass(frozen=True)
class StitchConfig:
    """Settings for compositing the edited face back into the frame."""

    detail: bool  # in-domain edits keep the source's detail (:mod:`tempcons.compositing.replacement.detail`)
    recolour: bool  # styles (out-of-domain edits) also apply their colours to the rest of the frame
    # Blending for styles, and for any edit without ``detail``. "feather" fades out over a soft border; "poisson" keeps
    # the edit's gradients and matches the source's colours at the border.
    mode: Literal["feather", "poisson"]
    # Where the edit applies. "face" is the face up to its outline, or the part that the edit names. The others apply to
    # any edit: the band around the "eyes", the "head" with its hair, or the whole "crop".
    region: Literal["crop", "head", "face", "eyes"]
    feather: Annotated[float, Range(0, 0.5)]  # width of the soft border as a fraction of the crop's side
    # Tune the generator first, until the border matches the source. Only for in-domain edits without ``detail``.
    tuning: TuningConfig | None

    def __post_init__(self) -> None:
        if self.detail and self.tuning is not None:
            finding = "stitch.detail and stitch.tuning are both set"
            raise ConfigError("config", finding, "set stitch.detail=false, or leave stitch.tuning unset")

    def layer_kind(self, asked: LayerKind) -> LayerKind:
        """Return the kind of layer that an edit gets. A ``region`` asks for the generator's pixels in it."""
        return "replacement" if asked == "surface" and self.region != "face" else asked


LayerKind = Literal["surface", "accessory", "replacement", "ready"]
# These layers average their reference frames, so their phases need fewer steps.
ON_MESH: tuple[LayerKind, ...] = ("surface", "accessory")


class ReadyLayer(Protocol):
    """A layer that needs no images of the generator."""

    @property
    def commercial_use(self) -> bool:
        """Whether it works without the head parser, whose licence is restricted."""

    def for_person(self, geometry: Geometry) -> SceneLayers:
        """Build the layer."""


@dataclass(frozen=True)
class LayerSpec:
    """How one layer is built from the generator's images before and after an edit."""

    kind: LayerKind
    domain: Literal["in", "out"] = "in"
    surface: SurfaceConfig = field(default_factory=SurfaceConfig)
    tinted: bool = False  # an accessory has dark lenses
    ready: ReadyLayer | None = None  # the layer itself, if its kind is "ready"
    # Only for a replacement:
    part: Literal["eyes", "face", "head"] = "face"  # the part of the head that the edit changes
    # The region or property within ``part`` that is kept from the source.
    protected_region: Literal["face", "face_and_ears", "upper_face", "skin_tone"] | None = None
    leaves_eyes_unchanged: bool = False  # the edit doesn't target the eyes, even if it changes them on this face
    removes_glasses: bool = False
    precedes_new_glasses: bool = False  # the layer removes old glasses, and applies only in scenes that have some
    strength: float = 1.0  # strength of a style's frame filter
