"""The geometry stage: for each aligned frame the face's mesh, head pose, confidence and masks."""

from __future__ import annotations

import logging
from collections.abc import Iterator
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

import cv2
import numpy as np
from safetensors.numpy import load_file, save

from tempcons.cache import Cache
from tempcons.errors import id_ranges
from tempcons.faces import attributes, mesh
from tempcons.faces.crop import crop_to_source, source_to_crop
from tempcons.faces.head import Head
from tempcons.faces.head_sequence import HeadSequence, pack_heads, unpack_heads
from tempcons.faces.masks import parsing
from tempcons.faces.masks.parsing import MASK_PX
from tempcons.faces.masks.trained_parser import trained_parser
from tempcons.faces.tracking.head_tracking import HeadTracker, MeshDetection, detect_mesh, find_mesh
from tempcons.faces.tracking.mesh_tracking import map_mesh
from tempcons.frames import Positions
from tempcons.results import Aligned, Clip, subset_key
from tempcons.runtime.progress import track
from tempcons.runtime.streams import opencv_in_one_thread, prefetch
from tempcons.video.buffer import RgbBuffer
from tempcons.weights import registry
from tempcons.weights.assets import load_asset

log = logging.getLogger(__name__)

LAG = 48  # look-ahead of the mesh smoother in frames; enough to bridge a turn into profile


@dataclass(frozen=True)
class Geometry(HeadSequence):
    """T aligned frames with the head geometry of each. Methods take the index of a frame."""

    aligned: Aligned
    worn: np.ndarray  # (T, 3) bool: whether the person of the frame's scene has each of ``attributes.REGIONS``
    key: str

    def select(self, indices: Positions) -> Geometry:
        """Return the geometry of a subset of the frames."""
        subset = super().select(indices)
        return replace(
            subset, aligned=self.aligned.select(indices), worn=self.worn[indices], key=subset_key(self.key, indices)
        )

    def in_crop(self, index: int, size: int) -> np.ndarray:
        """Return the mesh (468, 3) in pixels of the aligned crop of side ``size``."""
        return map_mesh(source_to_crop(self.aligned.quads[index], size), self.points[index])

    def to_crop(self, index: int, mask: np.ndarray, size: int) -> np.ndarray:
        """Warp a mask (MASK_PX, MASK_PX) from the head crop to the aligned crop of side ``size``."""
        to_source = np.vstack([crop_to_source(self.quads[index], MASK_PX), [0, 0, 1]])
        matrix = source_to_crop(self.aligned.quads[index], size) @ to_source
        return cv2.warpAffine(mask, matrix, (size, size), borderMode=cv2.BORDER_REPLICATE)

    def wears(self, index: int, attribute: str) -> bool:
        """Return whether the person has "glasses", a "beard" or a "hat" in the frame's scene."""
        return bool(self.worn[index, list(attributes.REGIONS).index(attribute)])


def estimate_geometry(clip: Clip, aligned: Aligned, cache: Cache) -> Geometry:
    """Estimate the geometry of a clip's aligned frames. The result is cached.

    Raises:
        WeightsError: the mesh network is missing or damaged.
    """
    weights = [registry.record(mesh.WEIGHTS), *(load_asset(name).record for name in ("template", parsing.WEIGHTS))]
    with_face = clip.select(np.searchsorted(clip.frame_ids, aligned.frame_ids))

    def make(folder: Path) -> dict[str, Any]:
        with opencv_in_one_thread():
            scenes = [_scene_arrays(with_face.select(scene), aligned.select(scene)) for scene in aligned.scenes]
        arrays = {name: np.concatenate([scene[name] for scene in scenes]).copy(order="C") for name in scenes[0]}
        (folder / "geometry.safetensors").write_bytes(save(arrays))
        return {"weights": weights}

    hashes = [record["sha256"] for record in (*weights, load_asset("attributes").record)]
    folder = cache.get("geometry", {"aligned": aligned.key, "clip": clip.key, "weights": hashes}, make)
    arrays = unpack_heads(load_file(folder / "geometry.safetensors"))
    if missing := id_ranges(aligned.frame_ids[arrays["confidence"] == 0].tolist()):
        log.warning("geometry: no mesh fits frames %s; there the edit follows the flow and the landmarks", missing)
    return Geometry(aligned=aligned, key=folder.name, **arrays)


def _scene_arrays(clip: Clip, aligned: Aligned) -> dict[str, np.ndarray]:
    """Compute the arrays that are cached for one scene, in one pass over its frames."""

    def detections() -> Iterator[MeshDetection]:
        last = None
        for index, frame in enumerate(map(RgbBuffer, prefetch(clip.frames.stream()))):
            shift = aligned.landmarks[index].mean(0) - aligned.landmarks[max(index - 1, 0)].mean(0)
            tracked = detect_mesh(frame, last.points + np.append(shift, 0)) if last and last.confidence else None
            detection = find_mesh(frame, aligned.landmarks[index], tracked)
            last = detection.measurement
            yield detection

    def heads() -> Iterator[Head]:
        tracker = HeadTracker(trained_parser(), clip.fps, LAG)
        for detection in prefetch(detections()):
            yield from tracker.add(detection)
        yield from tracker.finish()

    arrays, worn = (
        pack_heads(track(heads(), "fitting the mesh", len(clip.frames))),
        attributes.detect_attributes(aligned.frames),
    )
    return arrays | {"worn": np.tile([name in worn for name in attributes.REGIONS], (len(clip.frames), 1))}
