"""A painted picture: read its file, and resample it to a part of its frame."""

from dataclasses import dataclass
from pathlib import Path

import cv2
import numpy as np

from tempcons.compositing.viewport import Viewport
from tempcons.errors import InputError
from tempcons.painting.matching import resize_matrix
from tempcons.video.image_file import read_image

MIN_TRANSPARENT_FRACTION = 0.2  # a picture with at least this transparent fraction is a layer that holds only the paint
ASPECT_TOLERANCE = 0.02  # allowed relative difference of aspect ratios


def grid_matrix(view: Viewport) -> np.ndarray:
    """Return the map (3, 3) from frame pixels to a viewport's grid."""
    x, y, _ = view.local(np.zeros(3))
    return np.array([[1 / view.step, 0, x], [0, 1 / view.step, y], [0, 0, 1]])


@dataclass(frozen=True)
class Picture:
    """A painted frame, or a transparent layer that holds only the paint."""

    path: Path
    pixels: np.ndarray  # (H, W, 3) uint8; a layer is (H, W, 4), with premultiplied alpha

    @classmethod
    def read(cls, path: Path, frame_size: tuple[int, int]) -> "Picture":
        """Read a picture; raise InputError if it isn't an image, or is a layer with another aspect than (H, W)."""
        if not path.exists():
            raise InputError("paint", f"no such file: {path}", f"looked from {Path.cwd()}")
        try:
            pixels = read_image(path)
        except InputError as error:
            raise InputError("paint", error.what, "give the clip first, then the painted pictures") from error
        if pixels.shape[2] == 3 or (pixels[..., 3] < 250).mean() < MIN_TRANSPARENT_FRACTION:
            return cls(path, np.ascontiguousarray(pixels[..., :3]))
        (height, width), (frame_height, frame_width) = pixels.shape[:2], frame_size
        if abs(width * frame_height / (height * frame_width) - 1) > ASPECT_TOLERANCE:
            finding = (
                f"{path} is a transparent layer of {width}x{height}, and the frames are {frame_width}x{frame_height}"
            )
            raise InputError("paint", finding, "export it with the size of the frame, not trimmed to the paint")
        return cls(path, cv2.cvtColor(pixels, cv2.COLOR_RGBA2mRGBA))

    @property
    def is_layer(self) -> bool:
        """Whether the picture holds only the paint."""
        return self.pixels.shape[2] == 4

    def on_grid(self, to_frame: np.ndarray, view: Viewport) -> tuple[np.ndarray, np.ndarray]:
        """Resample the picture to a viewport's grid; return float32 pixels (h, w, C) and a bool mask of valid ones.

        Args:
            to_frame: (2, 3) affine map from the picture's pixels to the frame's.
        """
        matrix = grid_matrix(view)[:2] @ np.vstack([to_frame, [0, 0, 1]])
        pixels, factors = self.pixels, np.linalg.norm(matrix[:, :2], axis=0)
        if factors.max() < 0.8:  # anti-aliasing
            pixels = cv2.resize(
                pixels, np.ceil(factors * pixels.shape[1::-1]).astype(int).tolist(), interpolation=cv2.INTER_AREA
            )
            matrix = matrix @ resize_matrix(pixels.shape, self.pixels.shape)
        warped = cv2.warpAffine(pixels, matrix, view.grid[::-1], flags=cv2.INTER_CUBIC, borderMode=cv2.BORDER_REPLICATE)
        inside = cv2.warpAffine(np.full(pixels.shape[:2], 255, np.uint8), matrix, view.grid[::-1]) > 127
        return warped.astype(np.float32), inside
