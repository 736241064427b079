"""Transfer an edit, computed on opaque 8-bit frames, to the source's pixels, keeping their depth, gamut and alpha."""

from collections.abc import Iterable, Iterator
from dataclasses import replace
from itertools import chain
from pathlib import Path
from typing import Any

import numpy as np

from tempcons.video.buffer import YuvBuffer, is_planar
from tempcons.video.clip_frames import Clip
from tempcons.video.colour import BT709, Colour
from tempcons.video.image_file import image_depth
from tempcons.video.images import image_paths, is_photo, read_images
from tempcons.video.read import decode_frames, probe, read_pyav
from tempcons.video.transparency import change_layers, changed_box, composite_on_grey
from tempcons.video.wide_colour import change_planes, signal_change


def source_depth(source: Path) -> int:
    """Return the bits per channel of a video, a photo, or the first image of a folder."""
    if source.is_dir():
        return max(map(image_depth, image_paths(source)[:1]), default=8)
    return image_depth(source) if is_photo(source) else probe(source, last=0).depth


def source_pixels(clip: Clip, deep: bool = False, first: int = 0) -> Iterator[np.ndarray]:
    """Read a clip's frames from the position ``first`` on, with their alpha if they have any; as uint16 if ``deep``."""
    ids = clip.frame_ids[first:].tolist()
    if clip.source.is_dir():
        images = image_paths(clip.source)
        return read_images([images[frame_id] for frame_id in ids], deep)
    return read_pyav(probe(clip.source, ids[-1]), ids, deep)


def _signal(clip: Clip, deep: bool) -> Iterator[np.ndarray]:
    """Like :func:`source_pixels` for a video, but with its own primaries and transfer function."""
    video = probe(clip.source, int(clip.frame_ids[-1]))
    unconverted = replace(video, colour=replace(video.colour, primaries=BT709, transfer=BT709))
    return read_pyav(unconverted, clip.frame_ids.tolist(), deep)


def restore_depth(
    frames: Iterable[np.ndarray], clip: Clip, deep: bool, alpha: bool, colour: Colour | None = None
) -> Iterator[Any]:
    """Restore the source's bit depth, colours and alpha in the edited frames of a clip.

    Args:
        frames: (H, W, 3) uint8, one for each frame of the clip.
        clip: the unedited clip.
        deep: return uint16 instead of uint8.
        alpha: return (H, W, 4) instead of (H, W, 3). Otherwise transparent areas stay composited on grey.
        colour: that of the result. If it is HDR or has a wide gamut, it must be the source's. Such a video
            in 4:2:0 gives :class:`~tempcons.video.buffer.YuvBuffer`, because RGB would clip its super-whites.
    """
    if colour is None or colour.is_standard:
        return _changed(source_pixels(clip, deep), frames, clip, alpha) if deep or alpha else iter(frames)
    video = probe(clip.source, int(clip.frame_ids[-1]))
    decoded = decode_frames(video, clip.frame_ids.tolist())
    first = next(decoded)
    if not is_planar(video, first) or any(side % 2 for side in video.size):
        return _changed(_signal(clip, deep), frames, clip, alpha, colour)
    buffers = (YuvBuffer(frame, colour, video.orientation) for frame in chain([first], decoded))
    return (change_planes(*triple, colour) for triple in zip(buffers, clip.frames.stream(), frames, strict=True))


def _changed(
    sources: Iterable[np.ndarray], frames: Iterable[np.ndarray], clip: Clip, alpha: bool, wide: Colour | None = None
) -> Iterator[np.ndarray]:
    triples = zip(sources, clip.frames.stream(), frames, strict=True)
    return (add_change(with_channels(source, alpha), before, after, wide) for source, before, after in triples)


def edit_layers(frames: Iterable[np.ndarray], clip: Clip, colour: Colour | None) -> Iterator[np.ndarray]:
    """Yield the layers (H, W, 4) that turn a clip into its edited frames. The arguments are :func:`restore_depth`'s."""
    if colour is None or colour.is_standard:
        return change_layers(clip.frames.stream(), frames)
    sources = map(composite_on_grey, _signal(clip, deep=True))
    return change_layers(sources, _changed(_signal(clip, deep=True), frames, clip, alpha=False, wide=colour))


def with_channels(pixels: np.ndarray, alpha: bool) -> np.ndarray:
    """Convert uint8 or uint16 RGB or RGBA pixels to (H, W, 4) if ``alpha``, else to (H, W, 3) composited on grey."""
    if not alpha:
        return composite_on_grey(pixels)
    if pixels.shape[2] == 4:
        return pixels
    return np.dstack([pixels, np.full(pixels.shape[:2], np.iinfo(pixels.dtype).max, pixels.dtype)])


def add_change(source: np.ndarray, before: np.ndarray, after: np.ndarray, wide: Colour | None = None) -> np.ndarray:
    """Return ``source + (after - before)``. Pixels that the edit didn't touch stay exactly as they are.

    Args:
        source: (H, W, 3) or (H, W, 4), uint8 or uint16. The result has the same shape and dtype.
        before, after: (H, W, 3) uint8, the source composited on grey, without and with the edit.
        wide: the colours of an HDR or wide-gamut source. ``before`` and ``after`` are in BT.709 all the same.
    """
    result = source.copy()
    box = changed_box(before, after)
    white = np.iinfo(source.dtype).max
    change = (after[box].astype(np.float32) - before[box]) * (white / 255)
    if wide:
        change = signal_change(composite_on_grey(source[box]), before[box], after[box], wide)
    if source.shape[2] == 4:  # compositing on grey scaled the change by the opacity
        opacity = source[box][..., 3:] / np.float32(white)
        change = np.divide(change, opacity, out=np.zeros_like(change), where=opacity > 0)
    result[box][..., :3] = np.rint(source[box][..., :3] + change).clip(0, white)
    return result
