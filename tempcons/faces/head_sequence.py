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

ENCODED = "encoded_masks", "encoded_foreign"  # the fields whose entries differ in length


@dataclass(frozen=True)
class HeadSequence:
    """The fields of :class:`Head` for T frames. Methods take the index of a frame."""

    points: np.ndarray  # (T, 468, 3) float32
    velocity: np.ndarray  # (T, 2)
    confidence: np.ndarray  # (T,)
    quads: np.ndarray  # (T, 4, 2)
    light: np.ndarray  # (T, 3)
    encoded_masks: np.ndarray  # (T,) object array of PNG bytes; decoded masks would take too much memory
    encoded_foreign: np.ndarray  # (T,) likewise; no bytes stand for None

    def __len__(self) -> int:
        return len(self.points)

    def select(self, indices: Positions) -> Self:
        """Return a subset of the frames."""
        return replace(self, **{field.name: getattr(self, field.name)[indices] for field in fields(HeadSequence)})

    def head(self, index: int) -> Head:
        """Return the head of one frame."""
        points = self.points[index].astype(np.float64)
        confidence = float(self.confidence[index])
        crop = self.quads[index], self.light[index], self.masks(index)
        return Head(points, self.velocity[index], confidence, *crop, foreign=self.foreign(index))

    def pose(self, index: int) -> Pose:
        """Return the head pose, in source pixels."""
        return load_template().pose_of(self.points[index])

    def in_masks(self, index: int) -> np.ndarray:
        """Return the mesh (468, 3) in pixels of the masks."""
        return mesh_in_crop(self.points[index], self.quads[index], MASK_PX)

    def masks(self, index: int) -> Masks:
        """Decode the parser's masks (MASK_PX, MASK_PX) on the head crop."""
        return Masks(*cv2.split(_decode(self.encoded_masks[index])))

    def foreign(self, index: int) -> np.ndarray | None:
        """Decode ``Head.foreign``."""
        png = self.encoded_foreign[index]
        return _decode(png) if len(png) else None


def pack_heads(heads: Iterable[Head]) -> dict[str, np.ndarray]:
    """Pack one or more heads into arrays for safetensors. The results of several calls can be concatenated."""
    columns: dict[str, list] = defaultdict(list)
    for head in heads:
        row = {"points": head.points.astype(np.float32), "velocity": head.velocity, "confidence": head.confidence}
        row |= {"quads": head.quad, "light": head.light}
        for name, masks in zip(ENCODED, (cv2.merge(head.masks), head.foreign), strict=True):
            png = np.zeros(0, np.uint8) if masks is None else _encode(masks)
            row |= {name: png, f"{name}_bytes": len(png)}
        for name, value in row.items():
            columns[name].append(value)
    return {
        name: np.concatenate(values) if name in ENCODED else np.array(values, order="C")
        for name, values in columns.items()
    }


def unpack_heads(arrays: dict[str, np.ndarray]) -> dict[str, np.ndarray]:
    """Convert the result of :func:`pack_heads` to the fields of :class:`HeadSequence`; other arrays pass through."""
    unpacked = dict(arrays)
    for name in ENCODED:
        ends = np.cumsum(unpacked.pop(f"{name}_bytes"))
        unpacked[name] = np.fromiter(np.split(arrays[name], ends[:-1]), object)
    return unpacked


def _encode(masks: np.ndarray) -> np.ndarray:
    return cv2.imencode(".png", cv2.convertScaleAbs(masks, alpha=255))[1]


def _decode(png: np.ndarray) -> np.ndarray:
    return np.asarray(cv2.imdecode(png, cv2.IMREAD_UNCHANGED)) / np.float32(255)
