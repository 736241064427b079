"""The settings ``edit.surface``, which an edit carries and compositing reads."""

from dataclasses import dataclass

from tempcons.errors import check_number


@dataclass(frozen=True)
class SurfaceConfig:
    """What a surface layer takes over from the generator's edit."""

    displacement: float = 1.0  # factor of its change of shape; 0 keeps the person's own
    contrast: float = 1.0  # factor of the structure that it adds, such as wrinkles
    keep_tone: bool = False  # without its change of the whole face's colour

    def __post_init__(self) -> None:
        check_number("edit.surface.displacement", self.displacement, 0)
        check_number("edit.surface.contrast", self.contrast, 0)
