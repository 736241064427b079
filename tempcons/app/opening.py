"""What a file shows before it is learned: how long it is, its first frame, and the faces on it."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from pathlib import Path

import numpy as np

from tempcons.api import compose
from tempcons.cache import Cache
from tempcons.config import Config
from tempcons.errors import ConfigError, NoFaceError
from tempcons.faces.choice import LEAST
from tempcons.faces.landmarks import TURNS, MtcnnDetector, detect_turned
from tempcons.faces.track import Detection, choose, prominence
from tempcons.frames import evenly_spaced
from tempcons.preflight import pick_device
from tempcons.results import Clip
from tempcons.video.clip import find_source, read_clip
from tempcons.video.images import is_photo, read_images
from tempcons.video.read import probe, read_pyav
from tempcons.video.transparency import composite_on_grey

LOOKS, TURNED_EVERY = 12, 4  # frames that are searched for a face; every fourth as if it lay on its side, too
LONG_S, PART_S = 20.0, 10.0  # of a longer video, this much is taken unless the user says otherwise
PART = "clip.start=", "clip.end=", "clip.num_frames="


@dataclass(frozen=True)
class Opened:
    """A clip that can be learned."""

    settings: list[str]  # of all runs, with the part of the video that is taken
    clip: Clip  # its first frames
    times_s: np.ndarray  # of all frames of the file
    length_s: float  # until the last frame ends
    part: tuple[float, float]  # when the first of the frames that are taken begins, and the last one ends
    count: int  # of these frames
    # those of the first frame that shows any, from left to right, as left, top, right, bottom in px
    faces: list[list[float]]
    seen_s: float  # when that frame is
    chosen: int | None  # number of the one that is edited unless the user says otherwise; None: he has to say it

    @property
    def places(self) -> list[str]:
        """The middle of each face in px, such as "320x180"."""
        return [f"{(left + right) / 2:.0f}x{(top + bottom) / 2:.0f}" for left, top, right, bottom in self.faces]


def open_file(settings: list[str]) -> Opened:
    """Read the first frames of a run's clip, and find its faces; a long video begins where a face is seen.

    Raises:
        TempconsError: it can't be read, or shows no face.
    """
    from tempcons.app import editor  # noqa: F401  waits for the thread that loads it: two can't load torchvision at once

    config, chosen = compose(*settings), settings
    source = find_source(config.clip)
    times = np.zeros(1) if is_photo(source) else probe(source).timestamps_s
    is_long = times[-1] - times[0] > LONG_S and not any(one.startswith(PART) for one in settings)
    if is_long:
        chosen = [*settings, *part_settings(times, 0, PART_S)]
    found = find_faces(compose(*chosen), times)
    if found is None and is_long:
        found = find_faces(config, times)
        if found is not None:
            chosen = [*settings, *part_settings(times, times[found[0]], times[found[0]] + PART_S)]
    if found is None:
        raise NoFaceError("align", f"no face in {source}", "it must be seen from the front")
    config, faces = compose(*chosen), found[1]
    ids = config.clip.frame_ids(times)
    ends = [*times[1:].tolist(), float(times[-1] + np.diff(times[-2:]).sum())]
    return Opened(
        settings=chosen,
        clip=read_clip(replace(config.clip, num_frames=2), Cache(Path(config.output.cache))),
        times_s=times,
        length_s=ends[-1],
        part=(float(times[ids[0]]), ends[ids[-1]]),
        count=len(ids),
        faces=[face.box.tolist() for face in faces],
        seen_s=float(times[found[0]]),
        chosen=choose_face(faces, config),
    )


def part_settings(times_s: np.ndarray, from_s: float, to_s: float) -> list[str]:
    """Settings that take the frames between two times, at least two."""
    first, end = np.searchsorted(times_s, (from_s, to_s)).tolist()
    first = min(first, len(times_s) - 2)
    return [f"clip.start={first}", f"clip.num_frames={max(2, end - first)}"]


def find_faces(config: Config, times_s: np.ndarray) -> tuple[int, list[Detection]] | None:
    """Id and faces of the first frame that shows any, of a few spread over the clip; without passers-by."""
    ids = config.clip.frame_ids(times_s)
    some = [ids[at] for at in evenly_spaced(len(ids), LOOKS)]
    detect = MtcnnDetector(pick_device(config.trainer, config.family.name))
    turns = TURNS if config.align.turn == "auto" else [int(config.align.turn) // 90]
    for look, frame in enumerate(read_frames(find_source(config.clip), some)):
        for quarters in turns if look % TURNED_EVERY == 0 else turns[:1]:
            if faces := detect_turned(detect, quarters, frame):
                least = LEAST * max(prominence({0: face}) for face in faces)
                people = [face for face in faces if prominence({0: face}) > least]
                return some[look], sorted(people, key=lambda face: float(face.box[0]))
    return None


def read_frames(source: Path, frame_ids: Sequence[int]) -> Iterator[np.ndarray]:
    """Frames (H, W, 3) uint8 of a video, or a photo."""
    return map(composite_on_grey, read_images([source]) if is_photo(source) else read_pyav(probe(source), frame_ids))


def choose_face(faces: Sequence[Detection], config: Config) -> int | None:
    """Number of the face that a run would edit; None: it would ask."""
    tracks = [{0: face} for face in faces]
    try:
        chosen = choose(tracks, str(config.align.face), config.align.face_box)
    except ConfigError:  # two are alike
        return None
    return next((number for number, track in enumerate(tracks) if track is chosen), None)
