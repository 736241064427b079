"""Open an edit and its original, and pair their frames."""

import logging
from collections.abc import Iterator
from dataclasses import dataclass, replace
from functools import partial

import cv2
import numpy as np

from tempcons.base.arrays import Size
from tempcons.base.frames import Frames
from tempcons.errors import InputError
from tempcons.tools.placement import OriginalPlacement, find_placement, has_same_shape
from tempcons.tools.registration import resampled_frames
from tempcons.tools.temporal_alignment import Alignment, match, match_equally_long, times_at
from tempcons.video.clip import MAX_SKIP, ClipConfig, count_frames, find_source, open_clip
from tempcons.video.clip_frames import Clip
from tempcons.video.encode import VideoSettings
from tempcons.video.signatures import common_area, signatures
from tempcons.video.write import settings_like

log = logging.getLogger(__name__)

SPARE_FRAMES = 1  # an edit may exceed its original by this many frames, since tools round durations


@dataclass(frozen=True)
class Original:
    """The video that an edit was made from, and where and when the edit shows it."""

    clip: Clip
    placement: OriginalPlacement
    alignment: Alignment

    @property
    def positions(self) -> np.ndarray:
        """(T,) the position in the clip of each edited frame. It is fractional if the edit is interpolated."""
        positions = self.alignment.positions
        return (positions if self.alignment.is_interpolated else np.rint(positions)).clip(0, len(self.clip.frames) - 1)

    @property
    def frames_outside(self) -> int:
        """The number of edited frames before the original's start or after its end."""
        return self.alignment.outside(len(self.clip.frames))

    @property
    def has_all_motion(self) -> bool:
        """Whether the original shows the motion of every edited frame. If not, the edit's own is followed."""
        return self.frames_outside <= SPARE_FRAMES and not self.alignment.is_interpolated

    def frames(self, size: Size) -> Iterator[np.ndarray]:
        """Yield the original (H, W, 3) of each edited frame, as the edit shows it. Between two frames it is a blend."""
        for position in self.positions.tolist():
            index, fraction = divmod(position, 1)
            frame = self.clip.frames.take(int(index))
            if fraction:
                frame = cv2.addWeighted(frame, 1 - fraction, self.clip.frames.take(int(index) + 1), fraction, 0)
            yield self.placement.apply(frame, size)


def open_clips(edited: str, original: str | None, selection: ClipConfig) -> tuple[Clip, Clip | None]:
    """Open the selected frames of an edit, and its original. If both are equally long, the same frames are selected.

    Raises:
        InputError: a video can't be read, or is a single picture.
    """
    config = replace(selection, path=edited)
    if original is None:
        return _open_video(config), None
    is_folder = find_source(ClipConfig(edited)).is_dir()
    has_folder_original = find_source(ClipConfig(original)).is_dir()
    source = _open_video(ClipConfig(original, fps=config.fps if has_folder_original else None))
    is_equally_long = count_frames(config) == len(source.frames)
    if is_folder and is_equally_long:  # a folder has no times, so it takes the original's frame rate
        config = replace(config, fps=config.fps or source.fps)
    elif has_folder_original and not is_folder:
        config = replace(config, fps=None)
    edit = _open_video(config)
    return edit, source.at(edit.frame_ids) if is_equally_long else source


def _open_video(config: ClipConfig) -> Clip:
    clip = open_clip(config)
    if len(clip.frames) == 1:
        raise InputError("steady", f"{clip.source.name} is a single picture", "give a video, or a folder of frames")
    return clip


def pair_frames(edit: Clip, small_edit: Frames, source: Clip) -> Original:
    """Find where and when an edit shows its original, and log it.

    Raises:
        InputError: the edit doesn't show the original.
    """
    placement = find_placement(edit.frames, source.frames)
    if not has_same_shape(edit.frames.size, source.frames.size):
        log.info("steady: %s has another shape than its original: %s", edit.source.name, placement.describe())
    elif placement != OriginalPlacement():
        log.info("steady: %s shows a crop to %.0f %% of its original", edit.source.name, 100 / placement.height)
    size = small_edit.size
    placed = resampled_frames([source.frames], partial(placement.apply, size=size), size, max_skip=MAX_SKIP)
    area = common_area(small_edit, placed)
    align = match_equally_long if len(small_edit) == len(placed) else match
    patterns = (signatures(frames.stream(), area) for frames in (small_edit, placed))
    original = Original(source, placement, align(edit, replace(source, frames=placed), *patterns))
    _log_times(edit, original)
    return original


def _log_times(edit: Clip, original: Original) -> None:
    ids = original.clip.frame_ids[np.rint(original.positions).astype(np.int64)]
    span = f"frames {ids.min()} to {ids.max()} of {original.clip.source.name}"
    log.info("steady: %s shows %s, in steps of %.3g", edit.source.name, span, original.alignment.step)
    if original.frames_outside > SPARE_FRAMES:
        text = "steady: %d frames lie beyond the original's ends; following the edit's own motion"
        log.warning(text, original.frames_outside)
    elif original.alignment.is_interpolated:
        log.info("steady: the edit has frames between the original's; following its own motion")


def video_settings(edit: Clip, original: Original | None, keep_location: bool, keep_colour: bool) -> VideoSettings:
    """Return the edit's times, colour tags and audio. A folder of images takes those of its part of the original.

    Raises:
        InputError: a folder begins before its original, so the audio can't be synchronised.
    """
    if original is None or not edit.source.is_dir():
        return settings_like(edit.source, edit.fps, edit.timestamps_s, keep_location, keep_colour)
    source = original.clip
    alignment = original.alignment
    positions = alignment.positions if (np.diff(alignment.positions) > 0).all() else alignment.line
    if positions[0] < -SPARE_FRAMES:
        finding = f"{edit.source.name} begins {int((positions < 0).sum())} frames before {source.source.name}"
        raise InputError("steady", finding, "remove those frames, or leave the original out")
    times = times_at(source, positions - min(positions[0], 0))
    settings = settings_like(source.source, source.fps / alignment.step, times, keep_location)
    settings = replace(settings, boxes=b"")  # the pictures may show only a part of the original
    has_gaps = not np.allclose(positions, alignment.line)
    return replace(settings, timestamps_s=times) if has_gaps else settings
