"""The heads of many frames, in a compact form for memory and disk."""

from collections import defaultdict
from collections.abc import Iterable
from dataclasses import dataclass, fields, replace
from typing import Self

import cv2
import numpy as np

from tempcons.base.frames import Positions
from tempcons.faces.head import MASK_PX, Head, Masks
from tempcons.faces.mesh_tracking import mesh_in_crop
from tempcons.faces.pose import Pose
from tempcons.faces.template import load_template


@dataclass(frozen=True)
class HeadSequence:
    """The fields of :class:`Head` for T frames. Methods take the index of a frame."""

    points: np.ndarray  # (T, 468, 3) float32
    velocity: np.ndarray  # (T, 2)
    confidence: np.ndarray  # (T,)
    quads: np.ndarray  # (T, 4, 2)
    light: np.ndarray  # (T, 3)
    encoded_masks: np.ndarray  # (T,) object array of PNG bytes; decoded masks would take too much memory

    def __len__(self) -> int:
        return len(self.points)

    def select(self, indices: Positions) -> Self:
        """Return a subset of the frames."""
        return replace(self, **{field.name: getattr(self, field.name)[indices] for field in fields(HeadSequence)})

    def head(self, index: int) -> Head:
        """Return the head of one frame."""
        points = self.points[index].astype(np.float64)
        confidence = float(self.confidence[index])
        return Head(points, self.velocity[index], confidence, self.quads[index], self.light[index], self.masks(index))

    def pose(self, index: int) -> Pose:
        """Return the head pose, in source pixels."""
        return load_template().pose_of(self.points[index])

    def in_masks(self, index: int) -> np.ndarray:
        """Return the mesh (468, 3) in pixels of the masks."""
        return mesh_in_crop(self.points[index], self.quads[index], MASK_PX)

    def masks(self, index: int) -> Masks:
        """Decode the parser's masks (MASK_PX, MASK_PX) on the head crop."""
        stored = np.asarray(cv2.imdecode(self.encoded_masks[index], cv2.IMREAD_UNCHANGED))
        return Masks(*cv2.split(stored / np.float32(255)))


def pack_heads(heads: Iterable[Head]) -> dict[str, np.ndarray]:
    """Pack one or more heads into arrays for safetensors. The results of several calls can be concatenated."""
    columns: dict[str, list] = defaultdict(list)
    for head in heads:
        png = cv2.imencode(".png", cv2.convertScaleAbs(cv2.merge(head.masks), alpha=255))[1]
        row = {"points": head.points.astype(np.float32), "velocity": head.velocity, "confidence": head.confidence}
        for name, value in (row | {"quads": head.quad, "light": head.light, "png": png, "png_bytes": len(png)}).items():
            columns[name].append(value)
    return {
        name: np.concatenate(values) if name == "png" else np.array(values, order="C")
        for name, values in columns.items()
    }


def unpack_heads(arrays: dict[str, np.ndarray]) -> dict[str, np.ndarray]:
    """Convert the result of :func:`pack_heads` to the fields of :class:`HeadSequence`; other arrays pass through."""
    encoded = np.fromiter(np.split(arrays["png"], np.cumsum(arrays["png_bytes"])[:-1]), object)
    return {name: array for name, array in arrays.items() if not name.startswith("png")} | {"encoded_masks": encoded}
