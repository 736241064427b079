"""Transfer an edit, computed on opaque 8-bit frames, to the source's pixels, keeping their bit depth and alpha."""

from collections.abc import Iterable, Iterator
from pathlib import Path

import numpy as np

from tempcons.video.clip_frames import Clip
from tempcons.video.image_file import image_depth
from tempcons.video.images import image_paths, is_photo, read_images
from tempcons.video.read import probe, read_pyav
from tempcons.video.transparency import changed_box, composite_on_grey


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


def restore_depth(frames: Iterable[np.ndarray], clip: Clip, deep: bool, alpha: bool) -> Iterator[np.ndarray]:
    """Restore the source's bit depth and alpha in the edited frames of a clip.

    Args:
        frames: (H, W, 3) uint8, one for each frame of the clip.
        clip: the unedited clip.
        deep: return uint16 instead of uint8.
        alpha: return (H, W, 4) instead of (H, W, 3). Otherwise transparent areas stay composited on grey.
    """
    if not deep and not alpha:
        return iter(frames)
    triples = zip(source_pixels(clip, deep), clip.frames.stream(), frames, strict=True)
    return (add_change(with_channels(source, alpha), before, after) for source, before, after in triples)


def with_channels(pixels: np.ndarray, alpha: bool) -> np.ndarray:
    """Convert uint8 or uint16 RGB or RGBA pixels to (H, W, 4) if ``alpha``, else to (H, W, 3) composited on grey."""
    if not alpha:
        return composite_on_grey(pixels)
    if pixels.shape[2] == 4:
        return pixels
    return np.dstack([pixels, np.full(pixels.shape[:2], np.iinfo(pixels.dtype).max, pixels.dtype)])


def add_change(source: np.ndarray, before: np.ndarray, after: np.ndarray) -> np.ndarray:
    """Return ``source + (after - before)``. Pixels that the edit didn't touch stay exactly as they are.

    Args:
        source: (H, W, 3) or (H, W, 4), uint8 or uint16. The result has the same shape and dtype.
        before, after: (H, W, 3) uint8, the source composited on grey, without and with the edit.
    """
    result = source.copy()
    box = changed_box(before, after)
    white = np.iinfo(source.dtype).max
    change = (after[box].astype(np.float32) - before[box]) * (white / 255)
    if source.shape[2] == 4:  # compositing on grey scaled the change by the opacity
        opacity = source[box][..., 3:] / np.float32(white)
        change = np.divide(change, opacity, out=np.zeros_like(change), where=opacity > 0)
    result[box][..., :3] = np.rint(source[box][..., :3] + change).clip(0, white)
    return result
