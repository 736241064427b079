"""The geometry stage: for each aligned frame the face's mesh, head pose, confidence and masks."""

import logging
from collections.abc import Iterator
from dataclasses import dataclass, fields, replace
from functools import cached_property
from itertools import chain
from pathlib import Path
from typing import Any

import cv2
import numpy as np
from safetensors.numpy import load_file, save

from tempcons.base.cache import Cache, make_key
from tempcons.base.frames import Positions
from tempcons.base.runtime.progress import track
from tempcons.base.runtime.streams import opencv_in_one_thread, prefetch
from tempcons.errors import id_ranges
from tempcons.faces import attributes
from tempcons.faces.aligned import Aligned
from tempcons.faces.crop import crop_to_source, source_to_crop
from tempcons.faces.head import MASK_PX, Head
from tempcons.faces.head_sequence import HeadSequence, pack_heads, unpack_heads
from tempcons.faces.masks.choice import choose_parser
from tempcons.faces.mesh_detection import Parser, detect_mesh, find_mesh
from tempcons.faces.mesh_tracking import mesh_in_crop
from tempcons.faces.settings import LOOKAHEAD
from tempcons.faces.tracking.head_tracking import HeadTracker
from tempcons.faces.tracking.survey import Survey, tracker_records
from tempcons.networks.weights.assets import load_asset
from tempcons.video.buffer import RgbBuffer
from tempcons.video.clip_frames import Clip

log = logging.getLogger(__name__)


@dataclass(frozen=True)
class Geometry(HeadSequence):
    """T aligned frames with the head geometry of each. Methods take the index of a frame."""

    aligned: Aligned
    tracks: np.ndarray  # (T,) track ids; they change at a cut, and when the face is lost
    people: np.ndarray  # (T,) person ids
    worn: np.ndarray  # (T, 3) bool: whether the person of the frame's scene has each of ``attributes.REGIONS``

    @cached_property
    def key(self) -> str:
        """A digest of the contents of all fields."""
        return make_key("geometry", {field.name: getattr(self, field.name) for field in fields(self)})

    def cache_key(self) -> str:
        return self.key

    def select(self, indices: Positions) -> Geometry:
        """Return the geometry of a subset of the frames."""
        columns = {name: getattr(self, name)[indices] for name in ("tracks", "people", "worn")}
        return replace(super().select(indices), aligned=self.aligned.select(indices), **columns)

    @cached_property
    def model_scenes(self) -> list[range]:
        """For each scene, the scene to bake its layers on: the longest with the same person and the same ``worn``."""
        scenes = self.aligned.scenes
        groups = [(self.people[scene[0]], *self.worn[scene[0]]) for scene in scenes]
        longest = dict(sorted(zip(groups, scenes, strict=True), key=lambda pair: len(pair[1])))
        return [longest[group] for group in groups]

    def in_crop(self, index: int, size: int) -> np.ndarray:
        """Return the mesh (468, 3) in pixels of the aligned crop of side ``size``."""
        return mesh_in_crop(self.points[index], self.aligned.quads[index], size)

    def to_crop(self, index: int, mask: np.ndarray, size: int) -> np.ndarray:
        """Warp a mask (MASK_PX, MASK_PX) from the head crop to the aligned crop of side ``size``."""
        to_source = np.vstack([crop_to_source(self.quads[index], MASK_PX), [0, 0, 1]])
        matrix = source_to_crop(self.aligned.quads[index], size) @ to_source
        return cv2.warpAffine(mask, matrix, (size, size), borderMode=cv2.BORDER_REPLICATE)

    def wears(self, index: int, attribute: str) -> bool:
        """Return whether the person has "glasses", a "beard" or a "hat" in the frame's scene."""
        return bool(self.worn[index, list(attributes.REGIONS).index(attribute)])


def estimate_geometry(clip: Clip, aligned: Aligned, cache: Cache, survey: Survey | None = None) -> Geometry:
    """Return the geometry of a clip's aligned frames. The result is cached.

    The survey's heads are used if it has one for each frame. Otherwise the meshes are fitted at the landmarks.

    Raises:
        WeightsError: a network is missing or damaged.
    """
    positions = np.searchsorted(clip.frame_ids, aligned.frame_ids)
    is_tracked = survey is not None and len(survey.positions) == len(positions)
    parser = None if is_tracked else choose_parser(commercial_use=False)
    weights = [] if is_tracked else tracker_records(commercial_use=False)

    def make(folder: Path) -> dict[str, Any]:
        worn = [attributes.detect_attributes(aligned.frames.select(scene)) for scene in aligned.scenes]
        if parser is not None:
            scenes = (_heads_at(clip.select(positions[s]), aligned.landmarks[s], parser()) for s in aligned.scenes)
            with opencv_in_one_thread():
                arrays = pack_heads(track(chain.from_iterable(scenes), "fitting the mesh", len(positions)))
            (folder / "heads.safetensors").write_bytes(save(arrays))
        return {"weights": weights, "worn": [[name in names for name in attributes.REGIONS] for names in worn]}

    hashes = [record["sha256"] for record in (*weights, load_asset("attributes").record)]
    folder = cache.get("geometry", {"aligned": aligned, "clip": clip, "weights": hashes}, make)
    scene_ids = np.repeat(range(len(aligned.scenes)), list(map(len, aligned.scenes)))
    if survey is not None and is_tracked:
        arrays = vars(survey.heads) | {"tracks": survey.tracks, "people": survey.people}
    else:
        arrays = unpack_heads(load_file(folder / "heads.safetensors")) | {"tracks": scene_ids, "people": scene_ids}
    if missing := id_ranges(aligned.frame_ids[arrays["confidence"] == 0].tolist()):
        log.warning("geometry: no mesh fits frames %s; there the edit follows the flow and the landmarks", missing)
    return Geometry(aligned=aligned, worn=np.array(cache.info(folder)["worn"])[scene_ids], **arrays)


def _heads_at(clip: Clip, landmarks: np.ndarray, parser: Parser) -> Iterator[Head]:
    """Yield the heads of one scene at given landmarks (T, K, 2)."""
    tracker = HeadTracker(parser, clip.fps, LOOKAHEAD)
    last = None
    for index, frame in enumerate(map(RgbBuffer, prefetch(clip.frames.stream()))):
        shift = landmarks[index].mean(0) - landmarks[max(index - 1, 0)].mean(0)
        tracked = detect_mesh(frame, last.points + np.append(shift, 0)) if last and last.confidence else None
        detection = find_mesh(frame, landmarks[index], tracked)
        last = detection.measurement
        yield from tracker.add(detection)
    yield from tracker.finish()
