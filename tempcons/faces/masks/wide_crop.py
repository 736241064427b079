"""A crop of head and shoulders with all of the parser's masks.

The head parser is trained on such crops too. It sees them at its usual size, so that all of the hair is in view.
"""

from __future__ import annotations

from dataclasses import dataclass

import cv2
import numpy as np

from tempcons.faces.crop import corners, side_px, source_to_crop
from tempcons.faces.head import Head
from tempcons.faces.masks import parsing
from tempcons.faces.masks.parsing import MASK_PX, WideMasks
from tempcons.faces.tracking.mesh_tracking import CROP_HALF_SIDE
from tempcons.video.buffer import FrameBuffer

SIZE = 240  # px
HALF_SIDE = CROP_HALF_SIDE * SIZE / MASK_PX  # eye distances
DROP = 0.7  # eye distances by which the wide crop lies lower than the head crop, as hair hangs down


@dataclass(frozen=True)
class WideCrop:
    """An upright crop around one head in one frame."""

    quad: np.ndarray  # (4, 2) px of the frame
    pixels: np.ndarray  # (SIZE, SIZE, 3) uint8
    in_frame: np.ndarray  # (SIZE, SIZE) float32: 0 where the crop lies outside the frame
    masks: WideMasks

    @classmethod
    def from_frame(cls, head: Head, frame: FrameBuffer) -> WideCrop:
        """Crop and parse the surroundings of a head."""
        scale = head.pose.scale
        quad = corners(head.quad.mean(0) + np.array([0, DROP * scale]), np.array([HALF_SIDE * scale, 0]))
        pixels, in_frame = _read_crop(frame, quad)
        masks = parsing.parse(
            parsing.load_parser(len(WideMasks._fields)),
            cv2.resize(pixels, (MASK_PX, MASK_PX), interpolation=cv2.INTER_AREA),
        )
        return cls(quad, pixels, in_frame, WideMasks(*(cv2.resize(mask, (SIZE, SIZE)) for mask in cv2.split(masks))))


def area(mask: np.ndarray) -> float:
    """Return the area of a mask at the scale of a wide crop or a head crop's masks, in square eye distances."""
    return float(mask.sum() * (2 * HALF_SIDE / SIZE) ** 2)


def _read_crop(frame: FrameBuffer, quad: np.ndarray) -> tuple[np.ndarray, np.ndarray]:
    """Return the pixels (SIZE, SIZE, 3) at an upright quad, and a mask (SIZE, SIZE) of those inside the frame."""
    size = np.array(frame.size[::-1])
    step = int(np.clip(np.rint(side_px(quad) / SIZE), 1, size.min()))
    low = quad.min(0).clip(0, size - step).astype(int)
    high = np.ceil(quad.max(0)).clip(low + step, size).astype(int)
    image = frame.read((slice(low[1], high[1]), slice(low[0], high[0])), step)
    matrix = source_to_crop((quad - low + 0.5) / step - 0.5, SIZE)
    pixels = cv2.warpAffine(image, matrix, (SIZE, SIZE), borderMode=cv2.BORDER_REPLICATE)
    in_frame = cv2.warpAffine(np.ones(image.shape[:2], np.float32), matrix, (SIZE, SIZE))
    return pixels, cv2.dilate(in_frame, np.ones((7, 7), np.uint8))
