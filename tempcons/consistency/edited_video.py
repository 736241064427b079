"""What the phases take and return: latent codes, their generator, and the frames rendered from them."""

from collections.abc import Sequence
from dataclasses import dataclass, field, fields, replace
from pathlib import Path
from typing import TYPE_CHECKING, Any, Literal, Self, get_args

import numpy as np

from tempcons.base.cache import make_key
from tempcons.base.frames import Frames, Positions

if TYPE_CHECKING:  # settings are checked before PyTorch is loaded
    from torch import Tensor

    from tempcons.consistency.part_masks import PartMasks
    from tempcons.networks.image_generator import ImageGenerator

Domain = Literal["in", "out"]
Level = Literal["coarse", "medium", "fine"]  # of StyleCLIP's mapper: the rows 0-3, 4-7 and from 8 of a W+ code
ALL_LEVELS: tuple[Level, ...] = get_args(Level)
USUAL_FPS = 30.0  # is assumed for frames without a rate


@dataclass(frozen=True, kw_only=True)
class Rendering:
    """The result of the direct edit, a phase or the motion step: codes, a generator, and their frames."""

    codes: Tensor  # (T, ...); those of a StyleGAN are (T, L, D)
    generator: ImageGenerator
    frames: Frames  # T frames of side S
    flows: Tensor | None = None  # (T, 2, G, G) by which :mod:`.additions.motion` has warped the frames
    folder: Path = field(default=Path(), compare=False)  # in a run, the cached stage that made it

    @property
    def key(self) -> str:
        """A digest of the contents of all fields, for stages that depend on them."""
        return make_key("rendering", {"fields": self})

    def select(self, positions: Positions) -> Self:
        """Return the codes and frames at these positions."""
        flows = None if self.flows is None else self.flows[positions]
        return replace(self, codes=self.codes[positions], frames=self.frames.select(positions), flows=flows)


@dataclass(frozen=True)
class AnchorWindow:
    """The positions of an anchor and of the frames that are paired with it."""

    anchor: int
    frames: range


def anchor_windows(scenes: Sequence[range], length: int | None, anchor: int | None) -> tuple[AnchorWindow, ...]:
    """Make each scene a window with its middle frame as anchor. A long scene is split into several windows.

    Args:
        scenes: positions of the frames of each scene.
        length: frames per window; windows overlap by half. None uses whole scenes, as the paper does.
        anchor: the position of a user-chosen anchor. It becomes the anchor of the window whose middle is nearest.
    """
    spans = [span for scene in scenes for span in _overlapping_windows(scene, length)]
    middles = [span[(len(span) - 1) // 2] for span in spans]
    if anchor is not None:
        containing = [index for index, span in enumerate(spans) if anchor in span]
        middles[min(containing, key=lambda index: abs(middles[index] - anchor))] = anchor
    return tuple(AnchorWindow(*window) for window in zip(middles, spans, strict=True))


def _overlapping_windows(scene: range, length: int | None) -> list[range]:
    if length is None or len(scene) <= length:
        return [scene]
    last = scene.stop - length
    return [range(start, start + length) for start in [*range(scene.start, last, max(1, length // 2)), last]]


@dataclass(frozen=True, kw_only=True)
class EditedVideo(Rendering):
    """A video that was edited frame by frame, which is the input of the phases.

    An in-domain edit has edited codes; an out-of-domain edit keeps the inversion's codes.
    """

    domain: Domain
    frame_ids: np.ndarray
    aligned: Frames | None  # the source frames, aligned with the edited ones; an in-domain edit needs them
    windows: tuple[AnchorWindow, ...]  # one per scene, or several overlapping ones for a long scene
    scenes: tuple[range, ...]  # positions of each scene's frames
    masks: PartMasks | None = None  # mark the source's parts that open and close
    rarity: Tensor | None = None  # (T,) sampling weights above 0, high for a frame that few others resemble
    fps: float = USUAL_FPS  # frames per second, which the motion step needs
    has_gaps: bool = False  # the frames are a selection, such as reference frames, and don't follow each other
    mapper_levels: tuple[Level, ...] = ALL_LEVELS  # those that the edit gives the paper's MLP

    @property
    def can_follow_source(self) -> bool:
        """Whether the motion step is possible. It needs neighbouring frames, and their source."""
        return self.aligned is not None and not self.has_gaps and any(len(scene) > 1 for scene in self.scenes)

    @property
    def keeps_motion(self) -> bool:
        """Whether each frame has all of its own detail, which moves as the source does, however calm the codes are."""
        return self.domain == "out" and self.generator.detail_weight is not None

    @property
    def anchor(self) -> int:
        """The position of the anchor that is nearest to the middle of the clip."""
        middle = (len(self.frame_ids) - 1) / 2
        return min((window.anchor for window in self.windows), key=lambda anchor: abs(anchor - middle))

    def method_fields(self) -> dict[str, Any]:
        """Return the fields that the method can read. A subclass's differ between runs that can share their phases."""
        return {item.name: getattr(self, item.name) for item in fields(EditedVideo) if item.compare}

    def window_shares(self, position: int) -> dict[AnchorWindow, float]:
        """Return the windows that hold a frame, with weights that cross-fade where they overlap and add up to 1."""
        holding = (window for window in self.windows if position in window.frames)
        depths = {window: min(position + 1 - window.frames.start, window.frames.stop - position) for window in holding}
        return {window: depth / sum(depths.values()) for window, depth in depths.items()}
