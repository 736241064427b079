"""What steps pass on to each other: immutable values, matched by frame ids.

Frame ids number the frames of the source video from 0, whatever part or stride of it is used.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from itertools import pairwise
from pathlib import Path
from typing import TYPE_CHECKING, Any, Literal, Self

import numpy as np

from tempcons.cache import hash_array
from tempcons.errors import ConfigError, check_number
from tempcons.frames import Frames, Positions

if TYPE_CHECKING:  # filters use clips and spans without torch
    from torch import Tensor

    from tempcons.networks.generator import FaceGenerator

Domain = Literal["in", "out"]
Part = Literal["eyes", "face", "head"]  # each lies within the next
FADE_S = 0.5


@dataclass(frozen=True)
class Clip:
    """A piece of a source video, as it is or with edited faces."""

    frames: Frames  # T frames of the source, rotation applied
    frame_ids: np.ndarray  # (T,) int64, ascending
    timestamps_s: np.ndarray  # (T,) seconds from the start of the source
    fps: float  # frames per second of the frames taken (the source's divided by the stride)
    source: Path
    reader: str  # "decord", "pyav" or "images"
    key: str
    has_alpha: bool = False  # whether the source is transparent somewhere; the frames are on grey there

    def only(self, positions: Positions) -> Clip:
        """Some of the frames."""
        ids, times = self.frame_ids[positions], self.timestamps_s[positions]
        key = key_of_some(self.key, positions)
        return replace(self, frames=self.frames.only(positions), frame_ids=ids, timestamps_s=times, key=key)


@dataclass(frozen=True)
class Aligned:
    """Face crops at the generator's resolution."""

    frames: Frames  # T crops of side S
    frame_ids: np.ndarray  # (T,) int64
    landmarks: np.ndarray  # (T, K, 2) float64, source pixels, x first, smoothed over time
    # (T, 4, 2) float64, corners top-left, bottom-left, bottom-right, top-right in source pixels, continuous coordinates
    # with pixel centres at whole numbers
    quads: np.ndarray
    found: np.ndarray  # (T,) bool, False where the landmarks were interpolated
    cuts: tuple[int, ...]  # frame ids that begin a new scene, ascending; never the first frame
    key: str

    @property
    def scenes(self) -> list[range]:
        """Positions of each scene's frames; scenes without any are left out."""
        edges = np.searchsorted(self.frame_ids, self.cuts).tolist()
        return [range(a, b) for a, b in pairwise([0, *edges, len(self.frame_ids)]) if a < b]

    def at(self, frame_ids: np.ndarray) -> Aligned:
        """The frames with these ids."""
        return self.only(np.searchsorted(self.frame_ids, frame_ids))

    def only(self, positions: Positions) -> Aligned:
        """Some of the frames."""
        tracked = {name: getattr(self, name)[positions] for name in ("frame_ids", "landmarks", "quads", "found")}
        return replace(self, frames=self.frames.only(positions), key=key_of_some(self.key, positions), **tracked)


def key_of_some(key: str, positions: Positions) -> str:
    """The key of a step's result, of which some frames are taken."""
    return f"{key}-{hash_array(np.asarray(positions))}"


@dataclass(frozen=True, kw_only=True)
class Rendering:
    """What the direct edit and both phases give: W+ codes, a generator, and what it renders from them."""

    codes: Tensor  # (T, L, D)
    generator: FaceGenerator
    frames: Frames  # T of side S
    folder: Path  # of the step, in the cache

    @property
    def key(self) -> str:
        """Of the frames, for steps that depend on them."""
        return self.folder.name

    def only(self, positions: Positions) -> Self:
        """Codes and images of some of the frames."""
        return replace(self, codes=self.codes[positions], frames=self.frames.only(positions))


@dataclass(frozen=True)
class Latents:
    """Inversion: W+ codes (T, L, D), and the generator that renders them."""

    codes: Tensor
    frame_ids: np.ndarray
    generator: FaceGenerator
    key: str

    def only(self, positions: Positions) -> Latents:
        """Some of the frames."""
        key = key_of_some(self.key, positions)
        return replace(self, codes=self.codes[positions], frame_ids=self.frame_ids[positions], key=key)


@dataclass(frozen=True)
class AnchorWindow:
    """Frames that are paired with one anchor, as positions."""

    anchor: int
    frames: range


def anchor_windows(scenes: Sequence[range], length: int | None, anchor: int | None) -> tuple[AnchorWindow, ...]:
    """One anchor for each scene, its middle frame; or one for each stretch of a long one.

    Args:
        scenes: positions of the frames of each scene.
        length: frames that share an anchor, in windows that overlap by half; None: all of a scene (the paper).
        anchor: position of the anchor that the user names, for the window whose middle is nearest.
    """
    spans = [span for scene in scenes for span in _spans(scene, length)]
    middles = [span[(len(span) - 1) // 2] for span in spans]
    if anchor is not None:
        holding = [at for at, span in enumerate(spans) if anchor in span]
        middles[min(holding, key=lambda at: abs(middles[at] - anchor))] = anchor
    return tuple(AnchorWindow(*window) for window in zip(middles, spans, strict=True))


def _spans(scene: range, length: int | None) -> list[range]:
    if length is None or len(scene) <= length:
        return [scene]
    last = scene.stop - length
    return [range(at, at + length) for at in [*range(scene.start, last, max(1, length // 2)), last]]


@dataclass(frozen=True)
class Span:
    """When an edit shows, in seconds of the source video, as a player shows them: it may fade in and out."""

    start_s: float | None = None  # None: from the first frame
    end_s: float | None = None  # None: to the last
    fade_s: float = FADE_S  # how long it takes to come after ``start_s``, and to go before ``end_s``

    def __post_init__(self) -> None:
        for name, value in {"from": self.start_s, "to": self.end_s, "fade": self.fade_s}.items():
            check_number(f"edit.{name}", value, 0)
        if self.start_s is not None and self.end_s is not None and self.end_s <= self.start_s:
            found = f"edit.from = {self.start_s:g} s, edit.to = {self.end_s:g} s"
            raise ConfigError("config", found, "the edit must end after it begins")

    def shares(self, times_s: np.ndarray) -> np.ndarray:
        """(T,) float32 in [0, 1]: how much of the change shows at times (T,) in seconds."""
        since = times_s - (-np.inf if self.start_s is None else self.start_s)
        left = (np.inf if self.end_s is None else self.end_s) - times_s
        ramp = np.minimum(since, left) / self.fade_s if self.fade_s else np.inf
        return np.where((since >= 0) & (left > 0), np.clip(ramp, 0, 1), 0).astype(np.float32)

    def check(self, times_s: np.ndarray) -> None:
        """Raise ConfigError if none of a clip's frames, at times (T,), shows the change."""
        if not self.shares(times_s).any():
            found = f"no frame between edit.from and edit.to: the clip has {times_s[0]:.2f} s to {times_s[-1]:.2f} s"
            raise ConfigError("edit", found, "choose times within the clip")

    @classmethod
    def parse(cls, values: Mapping[str, Any]) -> Span:
        """The span of ``edit.from``, ``edit.to`` and ``edit.fade``; those that are missing have their defaults.

        Raises:
            ConfigError: one of them is no time, or they don't go together.
        """
        start, end, fade = (seconds_of(f"edit.{name}", values.get(name)) for name in ("from", "to", "fade"))
        return cls(start, end, FADE_S if fade is None else fade)


def seconds_of(name: str, value: Any) -> float | None:
    """A setting's 2, 2.5, "2s", "1:05" or "1:02:03" in seconds; raises ConfigError for anything else."""
    if value is None:
        return None
    *larger, seconds = str(value).removesuffix("s").rsplit(":", 2)
    try:
        return sum(60**power * int(part or 0) for power, part in enumerate(reversed(larger), 1)) + float(seconds)
    except ValueError as error:
        raise ConfigError("config", f"{name} = {value}", "a time such as 2s, 0.5s, 1:05 or 1:02:03") from error


@dataclass(frozen=True, kw_only=True)
class Edited(Rendering):
    """The direct edit, frame by frame: what the phases read. These frames have all of the change, whatever its span.

    The codes are edited (in-domain), or the inversion's (out-of-domain).
    """

    domain: Domain
    frame_ids: np.ndarray
    unedited: Rendering  # the same without the edit
    aligned: Frames  # the input
    windows: tuple[AnchorWindow, ...]  # an anchor for each scene, or several for a long one; those of one scene overlap
    scenes: tuple[range, ...]  # positions of each scene's frames

    @property
    def key(self) -> str:
        """Of the frames and their anchors."""
        return f"{self.folder.name}-{'-'.join(f'{w.anchor}:{w.frames.start}:{w.frames.stop}' for w in self.windows)}"

    @property
    def anchor(self) -> int:
        """Position of the anchor; of several, the middlemost."""
        middle = (len(self.frame_ids) - 1) / 2
        return min((window.anchor for window in self.windows), key=lambda anchor: abs(anchor - middle))

    def excerpt(self, some: range) -> Edited:
        """Successive frames, with the anchor among them."""
        edges = sorted({0, len(some), *(scene.start - some.start for scene in self.scenes if scene.start in some)})
        scenes = tuple(range(*ends) for ends in pairwise(edges))
        return replace(
            self.only(some),
            frame_ids=self.frame_ids[some],
            unedited=self.unedited.only(some),
            aligned=self.aligned.only(some),
            windows=tuple(AnchorWindow(at, scene) for scene in scenes if (at := self.anchor - some.start) in scene),
            scenes=scenes,
        )
