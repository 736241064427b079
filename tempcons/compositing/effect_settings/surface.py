"""The settings ``edit.surface``, which an edit carries and compositing reads."""

from dataclasses import dataclass
from typing import Literal

from tempcons.errors import check_number

SurfaceRegion = Literal["face", "beard", "goatee", "moustache", "lips", "eyes"]


@dataclass(frozen=True)
class SurfaceConfig:
    """How much of the generator's edit a surface layer keeps."""

    displacement: float = 1.0  # factor for the change of shape; 0 keeps the person's own shape
    contrast: float = 1.0  # factor for added structure, such as wrinkles
    keep_tone: bool = False  # leave out the edit's change of the overall skin colour
    relief_only: bool = False  # keep only wrinkles and folds, without any change of colour or of broad shading
    region: SurfaceRegion = "face"  # the only part of the face that changes; "eyes" includes lids and brows

    def __post_init__(self) -> None:
        check_number("edit.surface.displacement", self.displacement, 0)
        check_number("edit.surface.contrast", self.contrast, 0)
