"""A crop of head and shoulders with all of the parser's masks.

The head parser is trained on such crops too. They show all of the hair.
"""

from dataclasses import dataclass

import cv2
import numpy as np

from tempcons.base.arrays import sample
from tempcons.faces.crop import corners, crop_to_source, side_px, source_to_crop
from tempcons.faces.head import MASK_PX, Head
from tempcons.faces.masks import parsing
from tempcons.faces.masks.parsing import WideMasks
from tempcons.faces.mesh_tracking import CROP_HALF_SIDE
from tempcons.video.buffer import FrameBuffer

HALF_SIDE = 3.75  # half the side of the wide crop, in eye distances
DROP = 0.7  # eye distances by which the wide crop lies lower than the head crop, as hair hangs down


@dataclass(frozen=True)
class WideCrop:
    """An upright crop around one head in one frame."""

    quad: np.ndarray  # (4, 2) the crop's corners in frame pixels
    pixels: np.ndarray  # (MASK_PX, MASK_PX, 3) uint8
    in_frame: np.ndarray  # (MASK_PX, MASK_PX) float32: 0 where the crop lies outside the frame
    masks: WideMasks  # without the parts of other heads

    @classmethod
    def from_frame(cls, head: Head, frame: FrameBuffer, side: int = MASK_PX) -> WideCrop:
        """Crop and parse the surroundings of a head; at a smaller ``side`` in px, that is faster and coarser."""
        quad = wide_quad(head.quad, head.pose.scale)
        pixels, in_frame = read_crop(frame, quad)
        # What lies outside the frame is cut off first, so that a close-up loses no resolution.
        left, top, width, height = cv2.boundingRect((in_frame > 0).view(np.uint8))
        size = max(width, height, side)
        cut = MASK_PX - size
        x, y = np.clip([left + (width - size) // 2, top + (height - size) // 2], 0, cut).tolist()
        square = cv2.resize(pixels[y : y + size, x : x + size], (side, side))
        masks = cv2.split(parsing.parse(parsing.load_parser(len(WideMasks._fields), side), square))
        border = y, cut - y, x, cut - x, cv2.BORDER_REPLICATE
        padded = (cv2.copyMakeBorder(cv2.resize(mask, (size, size)), *border) for mask in masks)
        return cls(quad, pixels, in_frame, _own_parts(WideMasks(*padded), head.foreign))


def _own_parts(masks: WideMasks, foreign: np.ndarray | None) -> WideMasks:
    """Leave the parts of other heads out of the masks."""
    if foreign is None:
        return masks
    parts = "face", "hair", "glasses", "skin", "headwear"
    return masks._replace(**{part: getattr(masks, part) * (1 - foreign) for part in parts})


def wide_quad(quad: np.ndarray, scale: float) -> np.ndarray:
    """Return the corners (4, 2) of the wide crop, given those of the head crop and the eye distance in px."""
    centre = quad.mean(0) + np.array([0, DROP * scale])
    return corners(centre, np.array([HALF_SIDE * scale, 0]))


def from_wide_crop(mask: np.ndarray, wide: np.ndarray, quad: np.ndarray) -> np.ndarray:
    """Resample a mask (MASK_PX, MASK_PX) of the wide crop at the corners ``wide`` to the head crop at ``quad``."""
    matrix = source_to_crop(quad, MASK_PX) @ np.vstack([crop_to_source(wide, MASK_PX), [0, 0, 1]])
    return cv2.warpAffine(mask, matrix, (MASK_PX, MASK_PX), borderMode=cv2.BORDER_REPLICATE)


def area(mask: np.ndarray, half_side: float = CROP_HALF_SIDE) -> float:
    """Return the area of a bool mask in square eye distances; by default it is on the head crop."""
    return float(np.count_nonzero(mask) * (2 * half_side / MASK_PX) ** 2)


def read_crop(frame: FrameBuffer, quad: np.ndarray) -> tuple[np.ndarray, np.ndarray]:
    """Return the pixels (MASK_PX, MASK_PX, 3) at a quad, and a mask of those inside the frame."""
    size = np.array(frame.size[::-1])
    step = int(np.clip(0.8 * side_px(quad) / MASK_PX, 1, size.min()))
    low = quad.min(0).clip(0, size - step).astype(int) // 2 * 2  # chroma is read fastest from even pixels
    high = np.ceil(quad.max(0)).clip(low + step, size).astype(int)
    image = frame.read((slice(low[1], high[1]), slice(low[0], high[0])), step)
    matrix = source_to_crop((quad - low + 0.5) / step - 0.5, MASK_PX)
    # Clamping the coordinates repeats the border many times as fast as warpAffine does.
    inverse = cv2.invertAffineTransform(matrix).astype(np.float32)
    steps = np.arange(MASK_PX, dtype=np.float32)
    x, y = (
        (right * steps + (down * steps + origin)[:, None]).clip(0, side - 1.001)
        for (right, down, origin), side in zip(inverse, image.shape[1::-1], strict=True)
    )
    pixels = sample(image, (x, y), padding="zeros")
    in_frame = cv2.warpAffine(np.ones(image.shape[:2], np.float32), matrix, (MASK_PX, MASK_PX))
    return pixels, cv2.dilate(in_frame, np.ones((5, 5), np.uint8))
