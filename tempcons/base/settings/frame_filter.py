"""The numbers with which a style treats the frame around the generator's face."""

from dataclasses import asdict, dataclass

from tempcons.errors import ConfigError

FULL_SHARPENING = 1.7  # what a face needs that has no detail beyond 256 px


@dataclass(frozen=True)
class FrameFilter:
    """Parameters of :mod:`tempcons.compositing.style_layer.frame_filter`. The defaults leave a frame unchanged."""

    smoothing: float = 0.0  # texture below this contrast, relative to the local brightness, is removed
    saturation: float = 1.0  # factor
    shading: float = 0.0  # 1 replaces the colours by graphite on paper
    lines: float = 0.0  # opacity of outlines
    hatching: float = 0.0  # contrast of the strokes that break up the shading
    sharpening: float = FULL_SHARPENING  # unsharp mask of the generator's face, if that is rendered above 256 px

    def __post_init__(self) -> None:
        for name, value in asdict(self).items():
            if not isinstance(value, int | float) or not 0 <= value <= 2:
                raise ConfigError("style", f"the frame filter has {name} = {value!r}", "use a number from 0 to 2")


PENCIL = FrameFilter(smoothing=0.09, shading=1.0, lines=0.9, hatching=0.55)
