"""Draws a grid of videos by frames, with an x-t slice of each video. Pixels are copied or repeated, but never mixed."""

import logging
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import NamedTuple, Self

import numpy as np

from tempcons.base.frames import Frames
from tempcons.errors import ConfigError, InputError, id_ranges
from tempcons.tools.comparison.matching import describe_match, match_frames
from tempcons.video.clip_frames import Clip
from tempcons.video.labels import label_strip

log = logging.getLogger(__name__)

GAP = 6  # px between two pictures
WHITE, MARK = (255, 255, 255), (230, 30, 30)
DEFAULT_FRAMES = 4
DEFAULT_ROW = 0.68  # of the height; the mouth of an aligned face
MIN_SIDE = 32  # px of a picture that leave room for its label
MIN_ZOOM = 2  # of an inset


class Box(NamedTuple):
    """A rectangle in px."""

    left: int
    top: int
    width: int
    height: int

    def __str__(self) -> str:
        return ",".join(map(str, self))

    def of(self, image: np.ndarray) -> np.ndarray:
        """Return a view of this part of an (H, W, 3) image."""
        return image[self.top : self.top + self.height, self.left : self.left + self.width]

    def holds(self, other: Box) -> bool:
        """Return whether another box has an area, and lies inside this one."""
        across = self.left <= other.left < other.left + other.width <= self.left + self.width
        return across and self.top <= other.top < other.top + other.height <= self.top + self.height


@dataclass(frozen=True)
class Layout:
    """What a figure shows of each video. All positions are in px of the whole frames."""

    ids: Sequence[int]  # the number that each of the videos' frames has in the figure
    frames: Sequence[int]  # the positions of those that it shows
    crop: Box
    row: int  # the one that the slice shows
    inset: Box | None
    sliced: range  # the positions of the slice's frames

    @classmethod
    def of(
        cls,
        size: tuple[int, int],
        ids: Sequence[int],
        frames: Sequence[int] | None = None,
        crop: Box | None = None,
        row: int | None = None,
        inset: Box | None = None,
    ) -> Self:
        """Check the choices against videos of this size (H, W), and fill in the others. ``frames`` are among ``ids``.

        Raises:
            ConfigError: a choice lies outside of the videos.
        """
        height, width = size
        count = len(ids)
        if outside := [frame for frame in frames or () if frame not in ids]:
            raise ConfigError("figure", f"not all videos have frame {outside[0]}", f"use --frames in {id_ranges(ids)}")
        evenly = sorted({round(t) for t in np.linspace(0, count - 1, DEFAULT_FRAMES)})
        positions = list(map(ids.index, frames)) if frames else evenly
        whole = Box(0, 0, width, height)
        crop = crop or whole
        if not whole.holds(crop) or min(crop.width, crop.height) < MIN_SIDE:
            remedy = f"it needs sides of at least {MIN_SIDE} px, inside the frames"
            raise ConfigError("figure", f"the crop {crop} doesn't suit frames of {width}x{height}", remedy)
        row = crop.top + int(DEFAULT_ROW * crop.height) if row is None else row
        if not crop.top <= row < crop.top + crop.height:
            raise ConfigError("figure", f"--row {row} isn't shown", f"use {crop.top} to {crop.top + crop.height - 1}")
        if inset and not (crop.holds(inset) and _zoom(inset, crop) >= MIN_ZOOM):
            largest = f"{crop.width // (2 * MIN_ZOOM)}x{crop.height // (2 * MIN_ZOOM)}"
            raise ConfigError("figure", f"--inset {inset} doesn't fit", f"give at most {largest} px inside {crop}")
        start = max(0, min(*positions, count - crop.height))  # a slice has room for one frame in each row of pixels
        return cls(ids, positions, crop, row, inset, range(start, min(count, start + crop.height)))


def common_frames(clips: Mapping[str, Clip]) -> tuple[dict[str, Frames], list[int]]:
    """Return the videos on the frames that all of them show, and the numbers of these in the first one.

    A video of the first one's length is taken as it is. Any other is matched with it, and a warning says how.

    Raises:
        InputError: the videos differ in size or in content, or share no frame.
    """
    first = next(iter(clips.values()))
    if any(clip.frames.size != first.frames.size for clip in clips.values()):
        sizes = ", ".join(f"{name} is {clip.frames.size[1]}x{clip.frames.size[0]}" for name, clip in clips.items())
        raise InputError("figure", sizes, "give videos of one size, since none is scaled")
    same = {t: t for t in range(len(first.frames))}
    matches = dict.fromkeys(clips, same)
    for name, clip in clips.items():
        if len(clip.frames) != len(same):
            matches[name] = match_frames(clip, first, "figure")
            how = describe_match(matches[name]) or "they begin together"
            log.warning("figure: %s has %d frames, and the first video %d; %s", name, len(clip.frames), len(same), how)
    if not (ids := [t for t in same if all(t in match for match in matches.values())]):
        raise InputError("figure", "no frame is in all videos", "give edits of the same part")
    return {name: clip.frames.select([matches[name][t] for t in ids]) for name, clip in clips.items()}, ids


def draw_figure(videos: Mapping[str, Frames], layout: Layout) -> np.ndarray:
    """Return an (H, W, 3) uint8 picture with a row for each video, by its name: its frames, and then its slice."""
    crop = layout.crop
    ids = layout.ids
    titles = [f"frame {ids[t]}" for t in layout.frames]
    titles.append(f"x-t slice, frames {id_ranges(ids[t] for t in layout.sliced)}")
    margin = max(16, min(crop.width, crop.height) // 10)
    step_x, step_y = crop.width + GAP, crop.height + GAP
    figure = np.full((margin + len(videos) * step_y - GAP, margin + len(titles) * step_x - GAP, 3), WHITE, np.uint8)
    for column, title in enumerate(titles):
        Box(margin + column * step_x, 0, crop.width, margin).of(figure)[:] = _label(title, crop.width, margin)
    for number, (name, video) in enumerate(videos.items()):
        top = margin + number * step_y
        Box(0, top, margin, crop.height).of(figure)[:] = np.rot90(_label(name, crop.height, margin))
        pictures = [*(_picture(video.take(t), layout) for t in layout.frames), _slice(video, layout)]
        for column, picture in enumerate(pictures):
            left = margin + column * step_x
            Box(left, top, crop.width, len(picture)).of(figure)[:] = picture
            if column:  # a tick in each gap shows the slice's row, and hides nothing
                Box(left - GAP, top + layout.row - crop.top - 1, GAP, 3).of(figure)[:] = MARK
    return figure


def _label(text: str, width: int, height: int) -> np.ndarray:
    return 255 - label_strip([width], [text], height)


def _zoom(inset: Box, crop: Box) -> int:
    """Return the largest whole factor at which an inset covers at most half of each side of the picture."""
    return min(crop.width // (2 * inset.width), crop.height // (2 * inset.height))


def _picture(frame: np.ndarray, layout: Layout) -> np.ndarray:
    """Crop a frame. Outline the inset, and enlarge it into the corner that is farthest from it."""
    crop, inset = layout.crop, layout.inset
    picture = crop.of(frame).copy()
    if inset is None:
        return picture
    zoom = _zoom(inset, crop)
    enlarged = inset.of(frame).repeat(zoom, axis=0).repeat(zoom, axis=1)
    height, width = enlarged.shape[:2]
    place = inset._replace(left=inset.left - crop.left, top=inset.top - crop.top)
    left = 0 if 2 * place.left + place.width > crop.width else crop.width - width
    top = 0 if 2 * place.top + place.height > crop.height else crop.height - height
    for box, content in (place, inset.of(frame)), (Box(left, top, width, height), enlarged):
        picture[max(0, box.top - 1) : box.top + box.height + 1, max(0, box.left - 1) : box.left + box.width + 1] = MARK
        box.of(picture)[:] = content
    return picture


def _slice(video: Frames, layout: Layout) -> np.ndarray:
    """Stack one row of the frames, with time running down. All are repeated alike, as often as there is room for."""
    line = layout.crop._replace(top=layout.row, height=1)
    rows = [line.of(frame).copy() for frame in video.select(layout.sliced).stream()]
    return np.concatenate(rows).repeat(layout.crop.height // len(rows), axis=0)
