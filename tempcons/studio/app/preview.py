"""Render filters onto single frames that come in any order, and encode these for the browser."""

from collections.abc import Callable, Hashable, Sequence
from typing import NamedTuple

import cv2
import numpy as np

from tempcons.base.arrays import resized_square
from tempcons.compositing.layers.accessory import Glasses
from tempcons.compositing.layers.surface import Surface
from tempcons.compositing.renderer import Renderer
from tempcons.errors import ConfigError
from tempcons.faces.head import Head, TrackedHead
from tempcons.studio.app.notes import forward_warnings
from tempcons.studio.effects.layers.lipstick import Lipstick
from tempcons.studio.filters.file import MAX_LAYERS
from tempcons.studio.filters.filter import Filter, stack
from tempcons.video.buffer import FrameBuffer, RgbBuffer

JPEG_QUALITY = 90
CACHED = 16  # the number of renderers that are kept; a scaled surface takes 6 MB
# A tile's picture is PORTRAIT_PX wide. It shows a square of PORTRAIT_SIDE face heights, whose centre lies PORTRAIT_RISE
# face heights above the face's.
PORTRAIT_PX, PORTRAIT_SIDE, PORTRAIT_RISE = 160, 1.6, 0.1


class Weighted(NamedTuple):
    """A filter, and the strength to apply it with."""

    filter: Filter
    strength: float
    tile: str = ""  # the name of the tile that shows its warnings


def combine(filters: Sequence[Weighted]) -> Filter:
    """Stack filters at their strengths into one that fits into a file.

    Raises:
        ConfigError: no filter, two pairs of glasses, or too many layers.
    """
    stacked = stack([filter_.scaled(strength) for filter_, strength, _ in filters])
    if len(stacked.layers) > MAX_LAYERS:
        raise ConfigError("page", f"These edits have {len(stacked.layers)} layers", f"keep {MAX_LAYERS} at most")
    return stacked


def allows_commercial_use(filters: Sequence[Weighted]) -> bool:
    """Return whether filters are applied with the openly licensed parser."""
    return bool(filters) and all(weighted.filter.commercial_use for weighted in filters)


class PreviewRenderer:
    """Keeps a renderer for each face and choice of filters, with their warnings. Use it from one thread only."""

    def __init__(self) -> None:
        # The filters are held so that their ids stay unique.
        self._renderers: dict[Hashable, tuple[Sequence[Weighted], Renderer, dict[str, list[str]]]] = {}

    def render(
        self,
        filters: Sequence[Weighted],
        head: Head,
        frame: FrameBuffer,
        track: Hashable,
        track_start: Callable[[], tuple[Head, FrameBuffer]],
        amount: float = 1.0,
    ) -> dict[str, list[str]]:
        """Render filters onto a head, and return the warnings of those that have any, by their tile.

        Args:
            track: identifies the face for as long as it is followed.
            track_start: returns the head and the unedited frame that the filters are fitted to.
            amount: in [0, 1], how far the edit has faded in.
        """
        if not filters or not amount:
            return {}
        key = track, *((id(weighted.filter), weighted.strength) for weighted in filters)
        if key not in self._renderers:
            scaled = [filter_.scaled(strength) for filter_, strength, _ in filters]
            first = track_start()
            self._renderers[key] = filters, Renderer(stack(scaled).layers, lambda _: first), {}
            for weighted, filter_ in zip(filters, scaled, strict=True):
                notes = self._renderers[key][2][weighted.tile] = _obstacles(filter_, first[0])
                with forward_warnings(notes.append):  # fit each filter alone, to attribute its warnings
                    Renderer(filter_.layers).fit(first[1], first[0], 0)
        _, renderer, by_tile = self._renderers[key] = self._renderers.pop(key)  # the most recently used comes last
        if len(self._renderers) > CACHED:
            del self._renderers[next(iter(self._renderers))]
        renderer.render(head.frame_id, frame, [TrackedHead(head, 0)], amount)
        return {tile: notes for tile, notes in by_tile.items() if notes}


def _obstacles(filter_: Filter, head: Head) -> list[str]:
    """Describe what a person wears that is in a filter's way."""
    notes = []
    if head.masks.shows_glasses and any(isinstance(layer, Glasses) for layer in filter_.layers):
        notes.append("this person seems to wear glasses already.")
    if head.is_mouth_covered and any(isinstance(layer, Surface | Lipstick) for layer in filter_.layers):
        notes.append("the face is covered; only its visible part is edited.")
    return notes


def render_tile(filters: Sequence[Weighted], head: Head, frame: RgbBuffer) -> bytes:
    """Render filters into a frame, and return a JPEG of a small square with the face and the hair."""
    layers = [layer for filter_, strength, _ in filters for layer in filter_.scaled(strength).layers]
    Renderer(layers).render(head.frame_id, frame, [TrackedHead(head, 0)])
    low = head.points[:, :2].min(0)
    high = head.points[:, :2].max(0)
    height = float((high - low).max())
    side = max(1, min(round(PORTRAIT_SIDE * height), *frame.size))
    corner = (low + high - side) / 2 - [0, PORTRAIT_RISE * height]
    left, top = corner.clip(0, np.array(frame.size[::-1]) - side).astype(int)
    return encode_jpeg(resized_square(frame.pixels[top:, left:][:side, :side], PORTRAIT_PX))


def encode_jpeg(image: np.ndarray) -> bytes:
    """Encode an RGB image (H, W, 3)."""
    bgr = cv2.cvtColor(image, cv2.COLOR_RGB2BGR)
    return cv2.imencode(".jpg", bgr, [cv2.IMWRITE_JPEG_QUALITY, JPEG_QUALITY])[1].tobytes()


def decode_jpeg(data: bytes) -> np.ndarray:
    """Decode a JPEG to RGB (H, W, 3); raise ValueError if it is none."""
    bgr = cv2.imdecode(np.frombuffer(data, np.uint8), cv2.IMREAD_COLOR) if data else None
    if bgr is None:
        raise ValueError("the frame is not a JPEG")
    return cv2.cvtColor(bgr, cv2.COLOR_BGR2RGB)
