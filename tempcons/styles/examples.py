"""Find and align the faces in a user's example pictures."""

import logging
from collections.abc import Iterator
from itertools import product
from pathlib import Path
from typing import Any

import cv2
import numpy as np

from tempcons.cache import Cache, hash_file
from tempcons.compositing.styles.frame_filter import CROP_PX
from tempcons.errors import InputError
from tempcons.faces.crop import centre_and_axis, corners, crop_face, source_to_crop
from tempcons.faces.template import FIVE_POINTS
from tempcons.faces.tracking.detection import detect_small
from tempcons.faces.tracking.head_tracking import find_mesh
from tempcons.faces.tracking.mesh_tracking import LOST, map_mesh
from tempcons.runtime.progress import track
from tempcons.styles.portrait import ALIGNED_LANDMARKS, AlignedPortrait, PortraitFolder
from tempcons.video.buffer import RgbBuffer
from tempcons.video.image_file import read_image
from tempcons.video.images import image_paths

log = logging.getLogger(__name__)

MAX_SIDE = 2048  # px; larger pictures are scaled down first
MIN_GUESS_CONFIDENCE = 0.5  # of a mesh that no detector has confirmed


def list_examples(path: Path) -> list[Path]:
    """Return the pictures of a folder, or a single picture.

    Raises:
        InputError: there are none.
    """
    hint = "set edit.examples to a folder of portraits in the style"
    if not path.exists():
        raise InputError("style", f"no folder {path}", hint)
    if not (paths := image_paths(path) if path.is_dir() else [path]):
        raise InputError("style", f"{path} has no pictures", hint)
    return paths


def align_examples(path: Path, cache: Cache) -> PortraitFolder:
    """Align the largest face of each example, and warn of the pictures that are left out. The result is cached.

    Raises:
        InputError: no picture has a face.
    """
    paths = list_examples(path)

    def make(folder: Path) -> dict[str, Any]:
        skipped = []
        for number, file in enumerate(track(paths, "aligning the examples", len(paths))):
            try:
                portrait, reason = align_example(_read_on_white(file)), "shows no face"
            except InputError:
                portrait, reason = None, "can't be read"
            if portrait is None:
                skipped.append((number, reason))
            else:
                portrait.save(folder, number)
        return {"skipped": skipped}

    folder = cache.get("style_examples", {"sha256": [file.is_file() and hash_file(file) for file in paths]}, make)
    skipped = [f"{paths[number].name} {reason}" for number, reason in cache.info(folder)["skipped"]]
    if len(skipped) == len(paths):
        finding = f"no usable example in {path}: {', '.join(skipped[:5])}"
        raise InputError("style", finding, "use upright portraits that show both eyes and the mouth")
    for message in skipped:
        log.warning("style: %s, and is left out", message)
    return PortraitFolder(folder)


def align_example(picture: np.ndarray) -> AlignedPortrait | None:
    """Return the largest face of a picture (H, W, 3) uint8; None if it has none."""
    points = next(_find_meshes(picture), None)
    if points is None:
        return None
    quad = corners(*centre_and_axis(np.stack([points[indices, :2].mean(0) for indices in FIVE_POINTS])))
    return AlignedPortrait.of(crop_face(picture, quad, CROP_PX), map_mesh(source_to_crop(quad, CROP_PX), points))


def _find_meshes(picture: np.ndarray) -> Iterator[np.ndarray]:
    """Yield meshes (468, 3), the most trustworthy first."""
    size = np.array(picture.shape[1::-1])
    # The networks know photos. Blurring turns the lines of a drawing into something like shading.
    shaded = cv2.GaussianBlur(picture, (0, 0), size.min() / 150)
    versions = [RgbBuffer(picture), RgbBuffer(cv2.normalize(shaded, shaded, 0, 255, cv2.NORM_MINMAX))]
    for detected_in in versions:
        for face, version in product(sorted(detect_small(detected_in), key=lambda face: -face.side), versions):
            if (measurement := find_mesh(version, face.points).measurement).confidence:
                yield measurement.points
    # The mesh network accepts more than the detector, so it is tried where a portrait has its face.
    for version, scale, height in product(versions, (1.0, 0.7, 0.5), (0.5, 0.35)):
        guess = find_mesh(version, (ALIGNED_LANDMARKS - 0.5) * scale * size.min() + size * [0.5, height])
        if guess.presence > LOST and guess.measurement.confidence > MIN_GUESS_CONFIDENCE:
            yield guess.measurement.points


def _read_on_white(path: Path) -> np.ndarray:
    """Read a picture as (H, W, 3) uint8. Drawings with a transparent background are meant to lie on paper."""
    picture = read_image(path)
    if (scale := MAX_SIDE / max(picture.shape)) < 1:
        size = [max(1, round(scale * side)) for side in picture.shape[1::-1]]
        picture = cv2.resize(picture, size, interpolation=cv2.INTER_AREA)
    if picture.shape[2] == 4:
        picture = 255 - cv2.multiply(255 - picture[..., :3], picture[..., [3] * 3], scale=1 / 255)
    return np.ascontiguousarray(picture)
