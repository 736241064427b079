"""An aligned portrait with its mesh and masks: an example of a style, or a generated face."""

from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

import cv2
import numpy as np

from tempcons.base.arrays import resized_square
from tempcons.base.cache import hash_file_once
from tempcons.compositing.style_layer.frame_filter import CROP_PX
from tempcons.faces.head import MASK_PX
from tempcons.faces.masks.parsing import WideMasks, load_parser, parse
from tempcons.faces.mesh_detection import find_mesh
from tempcons.faces.template import load_template
from tempcons.video.buffer import RgbBuffer

GRID = CROP_PX, CROP_PX
# Eyes, nose and corners of the mouth of an aligned face, as fractions of the side.
ALIGNED_LANDMARKS = np.array([[0.377, 0.469], [0.623, 0.469], [0.5, 0.613], [0.393, 0.725], [0.611, 0.725]])


@dataclass(frozen=True)
class AlignedPortrait:
    """A face that is aligned like FFHQ."""

    pixels: np.ndarray  # (CROP_PX, CROP_PX, 3) uint8
    points: np.ndarray  # (468, 3) the mesh, in px
    classes: np.ndarray  # (MASK_PX, MASK_PX, 7) probabilities of the head parser
    # Only a training target has this mask (MASK_PX, MASK_PX). It marks what the style changes outside the face.
    added: np.ndarray | None = None

    @classmethod
    def of(cls, pixels: np.ndarray, points: np.ndarray | None = None) -> AlignedPortrait:
        """Parse an aligned face, and fit its mesh unless it is given."""
        if points is None:
            detection = find_mesh(RgbBuffer(pixels), ALIGNED_LANDMARKS * CROP_PX)
            points = detection.measurement.points + detection.lid_offsets()
        return cls(pixels, points, parse(load_parser(len(WideMasks._fields)), resized_square(pixels, MASK_PX)))

    @property
    def image(self) -> np.ndarray:
        """The pixels as float32 in [0, 1]."""
        return self.pixels * np.float32(1 / 255)

    @property
    def masks(self) -> WideMasks:
        """The parser's masks at ``CROP_PX``."""
        return WideMasks(*(cv2.resize(mask, GRID) for mask in cv2.split(self.classes)))

    @property
    def shape(self) -> np.ndarray:
        """The mesh (468, 3) in head coordinates."""
        return load_template().pose_of(self.points).to_head(self.points)

    def save(self, folder: Path, number: int) -> None:
        """Add the portrait to a :class:`PortraitFolder`."""
        arrays = {name: array for name, array in vars(self).items() if array is not None}
        np.savez(folder / f"{number:04}.npz", **arrays)


@dataclass(eq=False)
class PortraitFolder:
    """Portraits on disk. They are read one at a time, so memory doesn't grow with their number."""

    folder: Path

    def __post_init__(self) -> None:
        self.paths = sorted(self.folder.glob("*.npz"))

    def cache_key(self) -> list[str]:
        return [hash_file_once(path) for path in self.paths]

    def __len__(self) -> int:
        return len(self.paths)

    def __getitem__(self, index: int) -> AlignedPortrait:
        with np.load(self.paths[index]) as arrays:
            return AlignedPortrait(**arrays)

    def __iter__(self) -> Iterator[AlignedPortrait]:
        return (self[index] for index in range(len(self)))
