"""The heads of many frames, in a compact form for memory and disk."""

from collections import defaultdict
from collections.abc import Iterable
from dataclasses import dataclass, fields, replace
from typing import Self

import cv2
import numpy as np

from tempcons.base.frames import Positions
from tempcons.faces.captions import line_corners
from tempcons.faces.crop import source_to_crop, transform
from tempcons.faces.head import MASK_PX, Head, Masks
from tempcons.faces.mesh_tracking import mesh_in_crop
from tempcons.faces.pose import Pose
from tempcons.faces.raster import fill_polygon
from tempcons.faces.template import load_template

RAGGED = "encoded_masks", "encoded_foreign", "captions"  # the fields whose entries differ in length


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
    captions: np.ndarray  # (T,) object array of boxes (N, 4)

    def __len__(self) -> int:
        return len(self.points)

    def select(self, indices: Positions) -> Self:
        """Return a subset of the frames."""
        return replace(self, **{field.name: getattr(self, field.name)[indices] for field in fields(HeadSequence)})

    def head(self, index: int) -> Head:
        """Return the head of one frame."""
        points = self.points[index].astype(np.float64)
        confidence = float(self.confidence[index])
        crop = self.quads[index], self.light[index], self._parsed(index)
        foreign = self.foreign(index)
        return Head(points, self.velocity[index], confidence, *crop, foreign=foreign, captions=self.captions[index])

    def pose(self, index: int) -> Pose:
        """Return the head pose, in source pixels."""
        return load_template().pose_of(self.points[index])

    def in_masks(self, index: int) -> np.ndarray:
        """Return the mesh (468, 3) in pixels of the masks."""
        return mesh_in_crop(self.points[index], self.quads[index], MASK_PX)

    def masks(self, index: int) -> Masks:
        """Return the masks (MASK_PX, MASK_PX) of the head crop as the source has it, where captions are occluders."""
        masks = self._parsed(index)
        captions = self.caption_mask(index)
        return masks._replace(face=masks.face * (1 - captions), occluder=np.maximum(masks.occluder, captions))

    def caption_mask(self, index: int) -> np.ndarray:
        """Return the mask (MASK_PX, MASK_PX) float32 of the lines of text in the head crop."""
        mask = np.zeros((MASK_PX, MASK_PX), np.float32)
        for line in transform(source_to_crop(self.quads[index], MASK_PX), line_corners(self.captions[index])):
            mask = np.maximum(mask, fill_polygon(line, mask.shape))
        return mask

    def _parsed(self, index: int) -> Masks:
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
        foreign = np.zeros(0, np.uint8) if head.foreign is None else _encode(head.foreign)
        for name, entry in zip(RAGGED, (_encode(cv2.merge(head.masks)), foreign, head.captions), strict=True):
            row |= {name: entry, f"{name}_length": len(entry)}
        for name, value in row.items():
            columns[name].append(value)
    return {
        name: np.concatenate(values) if name in RAGGED else np.array(values, order="C")
        for name, values in columns.items()
    }


def unpack_heads(arrays: dict[str, np.ndarray]) -> dict[str, np.ndarray]:
    """Convert the result of :func:`pack_heads` to the fields of :class:`HeadSequence`; other arrays pass through."""
    unpacked = dict(arrays)
    for name in RAGGED:
        ends = np.cumsum(unpacked.pop(f"{name}_length"))
        unpacked[name] = np.fromiter(np.split(arrays[name], ends[:-1]), object)
    return unpacked


def _encode(masks: np.ndarray) -> np.ndarray:
    return cv2.imencode(".png", cv2.convertScaleAbs(masks, alpha=255))[1]


def _decode(png: np.ndarray) -> np.ndarray:
    return np.asarray(cv2.imdecode(png, cv2.IMREAD_UNCHANGED)) / np.float32(255)
