"""Open a file for the page: its frames, and the faces to choose from. This needs no PyTorch."""

from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

import numpy as np

from tempcons.base.frames import evenly_spaced
from tempcons.errors import ConfigError, NoFaceError
from tempcons.faces.detection import Detection
from tempcons.faces.masks.choice import choose_parser
from tempcons.faces.tracking.selection import PersonChoice, choose
from tempcons.faces.tracking.stillness import deformations, without_portraits
from tempcons.faces.tracking.tracker import Tracker
from tempcons.studio.app.tracking import PreviewFrames
from tempcons.studio.filters.settings import ApplySettings
from tempcons.video.buffer import RgbBuffer
from tempcons.video.clip import FEWEST, ClipConfig, open_clip

MIN_RELATIVE_SIZE = 0.5  # a face below this fraction of the largest one's size belongs to a passer-by
SEARCHED = 12  # frames, spread over the clip, in which a face is looked for


@dataclass(frozen=True)
class Opened:
    """A file in which a face was found."""

    frames: PreviewFrames  # the frames of the whole file
    part: range  # the frames that the command line selects
    first_frame: int  # the first searched frame that shows a face
    # The faces in ``first_frame``, from left to right. Each box is left, top, right and bottom in source pixels.
    boxes: list[np.ndarray]
    chosen: int | None  # the index of the face to edit; None if the user must choose

    @property
    def places(self) -> list[str]:
        """The names of the faces: their centres, such as "320x180", or "" for the only one."""
        return [""] if len(self.boxes) == 1 else [format_place(box) for box in self.boxes]


def format_place(box: np.ndarray) -> str:
    """Format the centre of a box as ``people=[smile@320x180]`` takes it."""
    return "{:.0f}x{:.0f}".format(*((box[:2] + box[2:]) / 2).clip(0))


def open_file(source: Path, settings: ApplySettings, folder: Path) -> Opened:
    """Open a video or a photo, and find its faces. Preview frames go into ``folder``.

    Raises:
        TempconsError: the file can't be read or shows no face, or a network can't be fetched.
    """
    frames = PreviewFrames(open_clip(ClipConfig(str(source))), folder)
    selected = settings.clip.frame_ids(frames.clip.timestamps_s)
    part = clamp_part(selected.start, selected.stop, len(frames))
    for position in evenly_spaced(len(part), SEARCHED):
        faces, alive = _find_faces(frames, part[position])
        if faces:
            chosen = _choose(faces if settings.person.is_named else alive, settings.person)
            faces.sort(key=lambda face: float(face.box[0]))
            index = next((index for index, face in enumerate(faces) if face is chosen), None)
            return Opened(frames, part, part[position], [face.box for face in faces], index)
    raise NoFaceError("page", f"no face in {source}", "it must be seen from the front")


def clamp_part(start: int, stop: int, total: int) -> range:
    """Return the nearest range of frames that lies within a clip, and is long enough for a run."""
    start = max(0, min(start, total - FEWEST))
    return range(start, min(total, max(stop, start + FEWEST)))


def _find_faces(frames: PreviewFrames, index: int) -> tuple[list[Detection], list[Detection]]:
    """Find the faces in one frame, in source pixels and as the tracker numbers them, without passers-by.

    Returns:
        All of them, and those that aren't portraits on the wall.
    """
    tracker = Tracker(PersonChoice("all"), choose_parser(commercial_use=False), frames.clip.fps)
    [(_, heads)] = tracker([RgbBuffer(frames.take(index))])
    faces = [Detection.around(head.points / frames.scale) for head, _ in heads]
    alive = faces
    if len(faces) > 1:
        coming = frames.clip.frames.select(range(index, len(frames))).stream()
        alive = [faces[number] for number in without_portraits(deformations(faces, map(RgbBuffer, coming)))]
    least_side = MIN_RELATIVE_SIZE * max((face.side for face in alive), default=0.0)
    return [face for face in faces if face.side > least_side], [face for face in alive if face.side > least_side]


def _choose(faces: Sequence[Detection], choice: PersonChoice) -> Detection | None:
    """Return the face that the command line chooses, or None if that is ambiguous."""
    if len(faces) == 1:
        return faces[0]
    try:
        person = None if choice.face == "all" else choose(dict(enumerate(faces)), choice)
        return None if person is None else faces[person]
    except ConfigError:
        return None
