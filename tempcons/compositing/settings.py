"""Settings of full frames, which are checked before torch loads."""

from dataclasses import dataclass, field
from typing import Literal

from tempcons.errors import ConfigError, check_number


@dataclass(frozen=True)
class TuningConfig:
    """Settings of stitch tuning. Source of steps, rate and weights: Tzaban et al. 2022."""

    steps: int  # most optimiser steps on the first frames of a scene
    steps_after: int  # on later frames, which start where the frames before ended
    batch: int  # frames tuned together by one generator
    lr: float  # learning rate (Adam)
    lambda_border: float  # weight of the squared error to the source over the border
    lambda_content: float  # weight of the squared error to the edit over the rest of the face
    reach: float  # how far the border goes beyond the face, as a share of the crop's side
    edge: float  # width of the border along the crop's edge, where the face reaches it; likewise
    stop_levels: float  # stop early when the border is so near the source (RMS, levels of 255)
    warm_start: bool  # start from the frames before; false starts from the same generator every time

    def __post_init__(self) -> None:
        for name in ("steps", "steps_after", "batch"):
            check_number(f"stitch.tuning.{name}", getattr(self, name), 1)
        for name in ("lambda_border", "lambda_content", "reach", "edge", "stop_levels"):
            check_number(f"stitch.tuning.{name}", getattr(self, name), 0)
        check_number("stitch.tuning.lr", self.lr, 0, above=True)
        if self.reach + self.edge == 0 or max(self.reach, self.edge) > 0.25:
            found = f"stitch.tuning has reach {self.reach} and edge {self.edge}"
            raise ConfigError("config", found, "shares up to 0.25, not both 0")


@dataclass(frozen=True)
class StitchConfig:
    """How the edited face comes back into the frame."""

    detail: bool  # in-domain edits keep the source's detail (:mod:`tempcons.compositing.detail`)
    recolour: bool  # looks (out-of-domain edits) give their colours to the rest of the frame too
    # for other edits, or without ``detail``: "feather" fades out over a soft border; "poisson" keeps the edit's
    # gradients and takes the source's colours at the border
    mode: Literal["feather", "poisson"]
    # the "face" up to its outline, or the part that the edit changes; for any edit what is around the "eyes", the
    # "head" with its hair, or the whole "crop"
    region: Literal["crop", "head", "face", "eyes"]
    feather: float  # width of the soft border as a share of the crop's side
    # tune the generator first, until the border meets the source; in-domain, without ``detail``
    tuning: TuningConfig | None

    def __post_init__(self) -> None:
        if not 0 <= self.feather <= 0.5:
            raise ConfigError("config", f"stitch.feather = {self.feather}", "a share of the side from 0 to 0.5")
        if self.detail and self.tuning is not None:
            finding = "stitch.detail and stitch.tuning are both set"
            raise ConfigError("config", finding, "with the source's detail nothing needs tuning: stitch.detail=false")


@dataclass(frozen=True)
class SurfaceConfig:
    """What a surface layer takes over from the generator's edit."""

    displacement: float = 1.0  # factor of its change of shape; 0 keeps the person's own
    contrast: float = 1.0  # factor of the structure that it adds, such as wrinkles
    keep_tone: bool = False  # without its change of the whole face's colour

    def __post_init__(self) -> None:
        check_number("edit.surface.displacement", self.displacement, 0)
        check_number("edit.surface.contrast", self.contrast, 0)


LayerKind = Literal["surface", "accessory", "replacement"]


@dataclass(frozen=True)
class LayerSpec:
    """How one layer is made from the generator's images without and with an edit."""

    kind: LayerKind
    domain: Literal["in", "out"] = "in"
    surface: SurfaceConfig = field(default_factory=SurfaceConfig)
    tinted: bool = False  # an accessory has dark lenses
    # Of a replacement:
    part: Literal["eyes", "face", "head"] = "face"  # that it changes
    spares_eyes: bool = False  # it isn't about the eyes, whatever it does to those of this face
    removes_glasses: bool = False
    makes_room: bool = False  # for other glasses: it shows only in the scenes in which the person wears some
