"""Find and align the faces in a user's example pictures."""

import logging
from dataclasses import asdict, dataclass
from pathlib import Path
from typing import Any

import cv2
import numpy as np

from tempcons.base.cache import Cache, hash_file
from tempcons.base.runtime.progress import track
from tempcons.compositing.style_layer.frame_filter import CROP_PX
from tempcons.editing.styles.portrait import AlignedPortrait, PortraitFolder
from tempcons.errors import InputError
from tempcons.faces.crop import centre_and_axis, corners, crop_face, source_to_crop
from tempcons.faces.mesh_tracking import map_mesh
from tempcons.faces.template import FIVE_POINTS
from tempcons.studio.example_styles.example_faces import ExampleFace, find_faces
from tempcons.studio.example_styles.example_fit import HUMAN, KEYFRAME, Fault, find_fault
from tempcons.video.image_file import read_image
from tempcons.video.images import image_paths

log = logging.getLogger(__name__)

MAX_SIDE = 2048  # a picture with a longer side in px is scaled down first
MIN_RELATIVE_SIZE = 0.5  # a face that is smaller than this fraction of a picture's largest is a bystander's
NAMED_IN_ERROR = 5  # an error names at most this many examples
UNREADABLE = Fault("can't be read", "use pictures such as PNG or JPEG")
NO_FACE = Fault("shows no face", HUMAN)
BYSTANDER = Fault("is much smaller than the picture's largest face", "to use it, crop it into a picture of its own")


@dataclass(eq=False)
class Examples(PortraitFolder):
    """The usable examples, with a name for each that tells the user which picture it is from."""

    names: list[str]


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


def align_examples(path: Path, cache: Cache) -> Examples:
    """Align and check every portrait in the examples, and warn of those that fit poorly. The result is cached.

    Raises:
        InputError: none is usable.
    """
    paths = list_examples(path)

    def make(folder: Path) -> dict[str, Any]:
        records: list[tuple[int, str, dict[str, Any] | None]] = []
        for number, file in enumerate(track(paths, "aligning the examples", len(paths))):
            for place, portrait, fault in _checked_portraits(file):
                if portrait is not None and (fault is None or fault.is_usable):
                    portrait.save(folder, len(records))
                records.append((number, place, None if fault is None else asdict(fault)))
        return {"portraits": records}

    folder = cache.get("style_examples", {"sha256": [file.is_file() and hash_file(file) for file in paths]}, make)
    # The names are not cached, as renamed pictures have the same key.
    records = cache.info(folder)["portraits"]
    checked = [(paths[number].name + place, fault and Fault(**fault)) for number, place, fault in records]
    names = [name for name, fault in checked if fault is None or fault.is_usable]
    _report(path, [(name, fault) for name, fault in checked if fault is not None], len(names))
    log.info("style: learning from %d portrait(s) in %d picture(s)", len(names), len(paths))
    return Examples(folder, names)


def _report(path: Path, faults: list[tuple[str, Fault]], usable: int) -> None:
    """Warn of each fault, or raise one InputError if no example is usable."""
    if not usable:
        named = faults[:NAMED_IN_ERROR]
        findings = "; ".join(f"{name} {fault.finding}" for name, fault in named)
        remedies = "; ".join(dict.fromkeys(fault.remedy for _, fault in named))
        raise InputError("style", f"no usable example in {path}: {findings}", f"{remedies}; or {KEYFRAME}")
    for name, fault in faults:
        outcome = "it is used all the same" if fault.is_usable else "it is left out"
        log.warning("style: %s %s; %s; %s", name, fault.finding, outcome, fault.remedy)
    if usable == sum(fault.is_usable for _, fault in faults):
        log.warning("style: no example fits well; if the targets look wrong, %s", KEYFRAME)


def _checked_portraits(file: Path) -> list[tuple[str, AlignedPortrait | None, Fault | None]]:
    """Return each face of a picture: what its name adds to the file's, its portrait, and its fault."""
    try:
        picture = _read_on_white(file)
    except InputError:
        return [("", None, UNREADABLE)]
    faces = find_faces(picture)
    checked: list[tuple[str, AlignedPortrait | None, Fault | None]] = []
    for face in faces:
        across, down = face.points[:, :2].mean(0) / picture.shape[1::-1]
        place = f" (the face {across:.0%} across, {down:.0%} down)" if len(faces) > 1 else ""
        if face.eye_distance < MIN_RELATIVE_SIZE * faces[0].eye_distance:
            checked.append((place, None, BYSTANDER))
        else:
            portrait = _aligned(picture, face)
            checked.append((place, portrait, find_fault(portrait, face.eye_distance)))
    return checked or [("", None, NO_FACE)]


def _aligned(picture: np.ndarray, face: ExampleFace) -> AlignedPortrait:
    quad = corners(*centre_and_axis(np.stack([face.points[indices, :2].mean(0) for indices in FIVE_POINTS])))
    return AlignedPortrait.of(crop_face(picture, quad, CROP_PX), map_mesh(source_to_crop(quad, CROP_PX), face.points))


def _read_on_white(path: Path) -> np.ndarray:
    """Read a picture as (H, W, 3) uint8. Drawings with a transparent background are meant to lie on paper."""
    picture = read_image(path)
    if (scale := MAX_SIDE / max(picture.shape)) < 1:
        size = [max(1, round(scale * side)) for side in picture.shape[1::-1]]
        picture = cv2.resize(picture, size, interpolation=cv2.INTER_AREA)
    if picture.shape[2] == 4:
        picture = 255 - cv2.multiply(255 - picture[..., :3], picture[..., [3] * 3], scale=1 / 255)
    return np.ascontiguousarray(picture)
