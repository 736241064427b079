"""The immutable values that stages pass to each other, matched by frame ids.

Frame ids number the frames of the source video from 0, whatever range or stride is selected. Positions are indices
into the selected frames.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import cached_property
from itertools import pairwise
from pathlib import Path
from typing import TYPE_CHECKING, Any, Literal, Self

import numpy as np

from tempcons.cache import hash_array, make_key
from tempcons.errors import ConfigError, check_number
from tempcons.frames import Frames, Positions
from tempcons.settings.frame_filter import FrameFilter

if TYPE_CHECKING:  # filters use clips and spans without torch
    from torch import Tensor

    from tempcons.networks.image_generator import ImageGenerator

Domain = Literal["in", "out"]
Part = Literal["eyes", "face", "head"]  # each region lies within the next
FADE_S = 0.5


@dataclass(frozen=True)
class Clip:
    """The selected frames of a source video, unedited or with edited faces."""

    frames: Frames  # T frames of the source, rotation applied
    frame_ids: np.ndarray  # (T,) int64, ascending
    timestamps_s: np.ndarray  # (T,) seconds from the start of the source
    fps: float  # frame rate of the selected frames: the source's divided by the stride
    source: Path
    reader: str  # "decord", "pyav" or "images"
    key: str  # a digest of the source file and of all that was done to it; long clips are too slow to hash by pixels
    has_alpha: bool = False  # whether the source has transparent pixels; the frames are composited on grey

    def cache_key(self) -> str:
        return self.key

    def at(self, frame_ids: Positions) -> Clip:
        """Return the frames with these ids."""
        return self.select(np.searchsorted(self.frame_ids, frame_ids))

    def select(self, positions: Positions) -> Clip:
        """Return the frames at these positions."""
        ids, times = self.frame_ids[positions], self.timestamps_s[positions]
        key = subset_key(self.key, positions)
        return replace(self, frames=self.frames.select(positions), frame_ids=ids, timestamps_s=times, key=key)


@dataclass(frozen=True)
class Aligned:
    """Face crops at the generator's resolution."""

    frames: Frames  # T crops of side S
    frame_ids: np.ndarray  # (T,) int64
    landmarks: np.ndarray  # (T, K, 2) float64, source pixels, x first, smoothed over time
    # (T, 4, 2) float64 crop corners (top-left, bottom-left, bottom-right, top-right) in source pixels, with pixel
    # centres at integers
    quads: np.ndarray
    found: np.ndarray  # (T,) bool, False where the landmarks were interpolated
    cuts: tuple[int, ...]  # frame ids that begin a new scene, ascending; never the first frame
    key: str  # a digest of the clip and the fields above, so the crops needn't be cut out to be hashed

    def cache_key(self) -> str:
        return self.key

    @property
    def scenes(self) -> list[range]:
        """The positions of each scene's frames. Empty scenes are omitted."""
        edges = np.searchsorted(self.frame_ids, self.cuts).tolist()
        return [range(start, stop) for start, stop in pairwise([0, *edges, len(self.frame_ids)]) if start < stop]

    def at(self, frame_ids: np.ndarray) -> Aligned:
        """Return the crops with these frame ids."""
        return self.select(np.searchsorted(self.frame_ids, frame_ids))

    def select(self, positions: Positions) -> Aligned:
        """Return the crops at these positions."""
        tracked = {name: getattr(self, name)[positions] for name in ("frame_ids", "landmarks", "quads", "found")}
        return replace(self, frames=self.frames.select(positions), key=subset_key(self.key, positions), **tracked)


def subset_key(key: str, positions: Positions) -> str:
    """Return the cache key for a subset of the frames of a stage's result."""
    return f"{key}-{hash_array(np.asarray(positions))}"


@dataclass(frozen=True, kw_only=True)
class Generated:
    """The result of the direct edit or of a phase: W+ codes, a generator, and the frames rendered from them."""

    codes: Tensor  # (T, L, D)
    generator: ImageGenerator
    frames: Frames  # T frames of side S


@dataclass(frozen=True, kw_only=True)
class Rendering(Generated):
    """Such a result in the cache."""

    folder: Path = field(default=Path(), compare=False)  # of the stage that made it; a phase's has its curves

    @property
    def key(self) -> str:
        """A digest of the contents of all fields, for stages that depend on them."""
        return make_key("rendering", {"fields": self})

    def select(self, positions: Positions) -> Self:
        """Return the codes and frames at these positions."""
        return replace(self, codes=self.codes[positions], frames=self.frames.select(positions))


@dataclass(frozen=True)
class Latents:
    """The result of inversion: W+ codes (T, L, D), and the generator that renders them."""

    codes: Tensor
    frame_ids: np.ndarray
    generator: ImageGenerator

    @cached_property
    def key(self) -> str:
        """A digest of the contents of all fields."""
        return make_key("latents", {"fields": self})

    def select(self, positions: Positions) -> Latents:
        """Return the codes at these positions."""
        return replace(self, codes=self.codes[positions], frame_ids=self.frame_ids[positions])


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
        anchor: the position of a user-chosen anchor. It replaces that of the window whose middle is nearest.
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


@dataclass(frozen=True)
class Span:
    """The time range in which an edit is visible, in seconds of the source video, with a fade at both ends."""

    start_s: float | None = None  # None: from the first frame
    end_s: float | None = None  # None: to the last
    fade_s: float = FADE_S  # duration of the fade-in after ``start_s``, and of the fade-out before ``end_s``

    def __post_init__(self) -> None:
        for name, value in {"from": self.start_s, "to": self.end_s, "fade": self.fade_s}.items():
            check_number(f"edit.{name}", value, 0)
        if self.start_s is not None and self.end_s is not None and self.end_s <= self.start_s:
            finding = f"edit.from = {self.start_s:g} s, edit.to = {self.end_s:g} s"
            raise ConfigError("config", finding, "the edit must end after it begins")

    def weights(self, times_s: np.ndarray) -> np.ndarray:
        """Return the edit's weight (T,) float32 in [0, 1] at times (T,) in seconds."""
        elapsed = times_s - (-np.inf if self.start_s is None else self.start_s)
        remaining = (np.inf if self.end_s is None else self.end_s) - times_s
        ramp = np.minimum(elapsed, remaining) / self.fade_s if self.fade_s else np.inf
        return np.where((elapsed >= 0) & (remaining > 0), np.clip(ramp, 0, 1), 0).astype(np.float32)

    def check(self, times_s: np.ndarray) -> None:
        """Raise ConfigError if the edit is visible in none of a clip's frames, given their times (T,)."""
        if not self.weights(times_s).any():
            finding = f"no frame between edit.from and edit.to: the clip has {times_s[0]:.2f} s to {times_s[-1]:.2f} s"
            raise ConfigError("edit", finding, "choose times within the clip")

    @classmethod
    def parse(cls, values: Mapping[str, Any]) -> Span:
        """Parse ``edit.from``, ``edit.to`` and ``edit.fade``. Missing values get their defaults.

        Raises:
            ConfigError: a value is not a valid time, or the edit doesn't end after it begins.
        """
        start, end, fade = (parse_seconds(f"edit.{name}", values.get(name)) for name in ("from", "to", "fade"))
        return cls(start, end, FADE_S if fade is None else fade)


def parse_seconds(name: str, value: Any) -> float | None:
    """Parse a setting such as 2, 2.5, "2s", "1:05" or "1:02:03" as seconds; raise ConfigError for anything else."""
    if value is None:
        return None
    *larger, seconds = str(value).removesuffix("s").rsplit(":", 2)
    try:
        return sum(60**power * int(part or 0) for power, part in enumerate(reversed(larger), 1)) + float(seconds)
    except ValueError as error:
        raise ConfigError("config", f"{name} = {value}", "a time such as 2s, 0.5s, 1:05 or 1:02:03") from error


@dataclass(frozen=True, kw_only=True)
class EditedVideo(Generated):
    """A video that was edited frame by frame, which is the input of the phases.

    An in-domain edit has edited codes; an out-of-domain edit keeps the inversion's codes.
    """

    domain: Domain
    frame_ids: np.ndarray
    aligned: Frames  # the source frames, aligned with the edited ones
    windows: tuple[AnchorWindow, ...]  # one per scene, or several overlapping ones for a long scene
    scenes: tuple[range, ...]  # positions of each scene's frames
    openings: Tensor | None = None  # (T, 3, 5) the source's lips and lids, for the visibility masks
    rarity: Tensor | None = None  # (T,) above 0, high for a frame whose lids and lips few others have
    displacement: Tensor | None = None  # (T, K) how far the face has moved, as weights of the generator's flow fields

    @property
    def anchor(self) -> int:
        """The position of the anchor that is nearest to the middle of the clip."""
        middle = (len(self.frame_ids) - 1) / 2
        return min((window.anchor for window in self.windows), key=lambda anchor: abs(anchor - middle))


@dataclass(frozen=True, kw_only=True)
class Edited(EditedVideo, Rendering):
    """The direct edit of a clip's face crops, in the cache. It has full strength, whatever its span."""

    # the rendering without the edit, if a later stage needs it; with a frame filter, its frames are held for a few
    unedited: Rendering | None
    frame_filter: FrameFilter | None = None  # of a style that has one

    @classmethod
    def of(cls, edited: Rendering, unedited: Rendering | None, aligned: Aligned, **fields: Any) -> Edited:
        """Join the renderings of aligned frames; by default, the middle frame of each scene is its anchor."""
        fields = {"windows": anchor_windows(aligned.scenes, None, None), "scenes": tuple(aligned.scenes)} | fields
        return cls(**vars(edited), unedited=unedited, aligned=aligned.frames, frame_ids=aligned.frame_ids, **fields)

    def excerpt(self, positions: Positions) -> Edited:
        """Return the edit of the frames at ascending positions, which must contain the anchor."""
        edges = np.searchsorted(positions, [*(scene.start for scene in self.scenes), len(self.frame_ids)]).tolist()
        scenes = tuple(range(start, stop) for start, stop in pairwise(edges) if start < stop)
        anchor, per_frame = list(positions).index(self.anchor), ("frame_ids", "openings", "rarity", "displacement")
        return replace(
            self.select(positions),
            unedited=self.unedited and self.unedited.select(positions),
            aligned=self.aligned.select(positions),
            windows=tuple(AnchorWindow(anchor, scene) for scene in scenes if anchor in scene),
            scenes=scenes,
            **{name: values[positions] for name in per_frame if (values := getattr(self, name)) is not None},
        )
