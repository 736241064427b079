"""A painted picture: read its file, and resample it to a part of its frame."""

from dataclasses import dataclass
from pathlib import Path

import cv2
import numpy as np

from tempcons.compositing.viewport import Viewport
from tempcons.errors import InputError
from tempcons.tools.registration import OPAQUE, homogeneous, resize_matrix
from tempcons.video.image_file import image_profile, read_image
from tempcons.video.profiles import convert_profile

MIN_TRANSPARENT_FRACTION = 0.2  # a picture with at least this transparent fraction is a layer, or a cut-out
# A cut-out is opaque in more than the fraction CUTOUT_AREA of all pixels, and CUTOUT_OPACITY of its visible pixels.
CUTOUT_AREA, CUTOUT_OPACITY = 0.01, 0.7


def grid_matrix(view: Viewport) -> np.ndarray:
    """Return the map (3, 3) from frame pixels to a viewport's grid."""
    x, y, _ = view.local(np.zeros(3))
    return np.array([[1 / view.step, 0, x], [0, 1 / view.step, y], [0, 0, 1]])


@dataclass(frozen=True)
class Picture:
    """A painted frame, or a transparent layer that holds only the paint."""

    path: Path
    pixels: np.ndarray  # (H, W, 3) uint8; a layer is (H, W, 4), with premultiplied alpha
    opaque: np.ndarray | None = None  # (H, W) bool: the part of a painted frame that wasn't cut away; None for all

    @classmethod
    def read(cls, path: Path, profile: bytes | None) -> Picture:
        """Read a picture into the colours of an ICC profile, or sRGB; raise InputError if it isn't an image.

        A picture without a profile is taken to have the values of its frame. A cut-out is read as a layer, because
        only the clip tells them apart.
        """
        if not path.exists():
            raise InputError("paint", f"no such file: {path}", f"the working directory is {Path.cwd()}")
        try:
            pixels = convert_profile(read_image(path), image_profile(path), profile)
        except InputError as error:
            raise InputError("paint", error.what, "give the clip first, then the painted pictures") from error
        if pixels.shape[2] == 3:
            return cls(path, pixels)
        layer = cls(path, cv2.cvtColor(pixels, cv2.COLOR_RGBA2mRGBA))
        return layer if (pixels[..., 3] < OPAQUE).mean() >= MIN_TRANSPARENT_FRACTION else layer.as_cutout()

    def as_cutout(self) -> Picture:
        """Take a layer for a painted frame of which a part is cut away."""
        colours = np.ascontiguousarray(cv2.cvtColor(self.pixels, cv2.COLOR_mRGBA2RGBA)[..., :3])
        return Picture(self.path, colours, self.pixels[..., 3] >= OPAQUE)

    @property
    def may_show_frame(self) -> bool:
        """Whether enough of the picture is opaque to search the clip for it."""
        if not self.is_layer:
            return True
        alpha = self.pixels[..., 3]
        return bool((alpha >= OPAQUE).mean() > max(CUTOUT_AREA, CUTOUT_OPACITY * (alpha > 0).mean()))

    @property
    def is_layer(self) -> bool:
        """Whether the picture holds only the paint."""
        return self.pixels.shape[2] == 4

    def on_grid(self, to_frame: np.ndarray, view: Viewport) -> tuple[np.ndarray, np.ndarray]:
        """Resample the picture to a viewport's grid; return float32 pixels (h, w, C) and a bool mask of valid ones.

        Args:
            to_frame: (2, 3) affine map from the picture's pixels to the frame's.
        """
        matrix = grid_matrix(view)[:2] @ homogeneous(to_frame)
        pixels = self.pixels
        factors = np.linalg.norm(matrix[:, :2], axis=0)
        if factors.max() < 0.8:  # anti-aliasing
            size = np.ceil(factors * pixels.shape[1::-1]).astype(int).tolist()
            pixels = cv2.resize(pixels, size, interpolation=cv2.INTER_AREA)
            matrix = matrix @ resize_matrix(pixels.shape, self.pixels.shape)
        warped = cv2.warpAffine(pixels, matrix, view.grid[::-1], flags=cv2.INTER_CUBIC, borderMode=cv2.BORDER_REPLICATE)
        inside = cv2.warpAffine(np.full(pixels.shape[:2], 255, np.uint8), matrix, view.grid[::-1]) > 127
        if self.opaque is not None:  # interpolation reaches two pixels into the part that is cut away
            opaque = cv2.resize(self.opaque.view(np.uint8), pixels.shape[1::-1], interpolation=cv2.INTER_NEAREST)
            inside &= cv2.warpAffine(cv2.erode(opaque, np.ones((5, 5), np.uint8)), matrix, view.grid[::-1]) > 0
        return warped.astype(np.float32), inside
