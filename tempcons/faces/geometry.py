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
from tempcons.faces import attributes, mesh, parsing
from tempcons.faces.crop import crop_to_source, source_to_crop
from tempcons.faces.mesh_tracking import (
    Measurement,
    Step,
    find_mesh,
    head_crop,
    head_quad,
    map_mesh,
    smooth_meshes,
    track_step,
    turn_into_silhouette,
)
from tempcons.faces.parsing import MASK_PX, Masks
from tempcons.faces.pose import Pose
from tempcons.faces.template import load_template
from tempcons.frames import Positions
from tempcons.progress import track
from tempcons.results import Aligned, Clip, key_of_some
from tempcons.threads import ahead, opencv_in_one_thread
from tempcons.weights import registry
from tempcons.weights.assets import load_asset

log = logging.getLogger(__name__)

PER_FRAME = ("points", "velocity", "confidence", "quads", "encoded_masks", "light", "worn")


@dataclass(frozen=True)
class Geometry:
    """T aligned frames, with what is known of the head in each. Methods take the index of a frame."""

    aligned: Aligned
    points: np.ndarray  # (T, 468, 3) float32 px of the source; lips and lids are among them (:mod:`.mesh`)
    velocity: np.ndarray  # (T, 2) of the middle of the face, px per second
    confidence: np.ndarray  # (T,) of the network, in [0, 1]; near 0 the mesh comes from the flow and the landmarks
    quads: np.ndarray  # (T, 4, 2) corners of the head crops, on which the masks lie
    light: np.ndarray  # (T, 3) mean colour of the visible face, above 0
    encoded_masks: np.ndarray  # (T,) objects: the bytes of a PNG, as arrays of all masks would fill the memory
    worn: np.ndarray  # (T, 3) bool: whether the person of the frame's scene has each of ``attributes.PLACES``
    key: str

    def __len__(self) -> int:
        return len(self.points)

    def only(self, indices: Positions) -> Geometry:
        """Some of the frames."""
        arrays = {name: getattr(self, name)[indices] for name in PER_FRAME}
        return replace(self, aligned=self.aligned.only(indices), key=key_of_some(self.key, indices), **arrays)

    def pose(self, index: int) -> Pose:
        """The head pose, in px of the source."""
        return load_template().pose_of(self.points[index])

    def in_crop(self, index: int, size: int) -> np.ndarray:
        """(468, 3) the mesh in px of the aligned crop of side ``size``."""
        return map_mesh(source_to_crop(self.aligned.quads[index], size), self.points[index])

    def in_masks(self, index: int) -> np.ndarray:
        """(468, 3) the mesh in px of the masks."""
        return map_mesh(source_to_crop(self.quads[index], MASK_PX), self.points[index])

    def masks(self, index: int) -> Masks:
        """The parser's masks, (MASK_PX, MASK_PX) on the head crop."""
        stored = np.asarray(cv2.imdecode(self.encoded_masks[index], cv2.IMREAD_UNCHANGED))
        return Masks(*cv2.split(stored / np.float32(255)))

    def to_crop(self, index: int, mask: np.ndarray, size: int) -> np.ndarray:
        """A mask (MASK_PX, MASK_PX) of the head crop on the aligned crop of side ``size``."""
        to_source = np.vstack([crop_to_source(self.quads[index], MASK_PX), [0, 0, 1]])
        matrix = source_to_crop(self.aligned.quads[index], size) @ to_source
        return cv2.warpAffine(mask, matrix, (size, size), borderMode=cv2.BORDER_REPLICATE)

    def wears(self, index: int, attribute: str) -> bool:
        """Whether the person has "glasses", a "beard" or a "hat" in the scene of a frame."""
        return bool(self.worn[index, list(attributes.PLACES).index(attribute)])


def estimate_geometry(clip: Clip, aligned: Aligned, cache: Cache) -> Geometry:
    """The geometry of a clip's aligned frames; cached.

    Raises:
        WeightsError: the mesh network is missing or damaged.
    """
    weights = [registry.record(mesh.WEIGHTS), *(load_asset(name).record for name in ("template", parsing.WEIGHTS))]
    with_face = clip.only(np.searchsorted(clip.frame_ids, aligned.frame_ids))

    def make(folder: Path) -> dict[str, Any]:
        with opencv_in_one_thread():
            scenes = [_scene_arrays(with_face.only(scene), aligned.only(scene)) for scene in aligned.scenes]
        arrays = {name: np.concatenate([scene[name] for scene in scenes]).copy(order="C") for name in scenes[0]}
        (folder / "geometry.safetensors").write_bytes(save(arrays))
        return {"weights": weights}

    hashes = [record["sha256"] for record in (*weights, load_asset("attributes").record)]
    folder = cache.get("geometry", {"aligned": aligned.key, "clip": clip.key, "weights": hashes}, make)
    arrays = load_file(folder / "geometry.safetensors")
    encoded = np.fromiter(np.split(arrays.pop("png"), np.cumsum(arrays.pop("png_bytes"))[:-1]), object)
    if missing := id_ranges(aligned.frame_ids[arrays["confidence"] == 0].tolist()):
        log.warning("geometry: no mesh fits frames %s; there the edit follows the flow and the landmarks", missing)
    return Geometry(aligned=aligned, encoded_masks=encoded, key=folder.name, **arrays)


def _scene_arrays(clip: Clip, aligned: Aligned) -> dict[str, np.ndarray]:
    """What is stored of one scene, from one pass over its frames."""
    network, parser, count = mesh.load_face_mesh(), parsing.load_parser(), len(clip.frames)
    measurements: list[Measurement] = []
    steps: list[Step] = []
    light, quads = [], []

    def measured() -> Iterator[tuple[np.ndarray, Measurement]]:
        seed = None
        for index, frame in enumerate(clip.frames.stream()):
            shift = aligned.landmarks[index].mean(0) - aligned.landmarks[max(index - 1, 0)].mean(0)
            one = find_mesh(
                network, frame, aligned.landmarks[index], None if seed is None else seed + np.append(shift, 0)
            )
            seed = one.points if one.confidence else None
            yield frame, one

    def parsed() -> Iterator[tuple[np.ndarray, np.ndarray]]:
        previous: tuple[np.ndarray, np.ndarray] | None = None
        for frame, one in ahead(measured()):
            quads.append(head_quad(one.points))
            crop = cv2.resize(head_crop(frame, quads[-1]), (MASK_PX, MASK_PX), interpolation=cv2.INTER_AREA)
            masks = parsing.parse(parser, crop)
            measurements.append(turn_into_silhouette(one, (masks[..., 0] + masks[..., 1]).clip(0, 1)))
            if previous is not None:
                steps.append(
                    track_step((previous[0], frame), measurements[-2], measurements[-1], previous[1], quads[-2])
                )
            light.append(np.average(crop.reshape(-1, 3), axis=0, weights=masks[..., 0].ravel() + 1e-3) + 1)
            previous = frame, masks[..., 0]
            yield crop, masks

    smoothed = track(parsing.smooth_masks(parsed()), "fitting the mesh", count)
    encoded = [cv2.imencode(".png", np.rint(255 * masks).astype(np.uint8))[1] for masks in smoothed]
    points, worn = smooth_meshes(measurements, steps), attributes.worn(aligned.frames)
    middles = np.average(points[..., :2], axis=1, weights=load_template().rigid)
    return {
        "points": points.astype(np.float32),
        "velocity": np.gradient(middles, axis=0) * clip.fps if count > 1 else np.zeros((1, 2)),
        "confidence": np.array([one.confidence for one in measurements]),
        "quads": np.stack(quads),
        "light": np.stack(light),
        "png": np.concatenate(encoded),
        "png_bytes": np.array([len(png) for png in encoded]),
        "worn": np.tile([name in worn for name in attributes.PLACES], (count, 1)),
    }
