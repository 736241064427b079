"""``tempcons frame``: choose good frames to paint on, and write them."""

import logging
import re
from itertools import count, islice
from pathlib import Path

import cv2
import numpy as np

from tempcons.errors import InputError
from tempcons.faces import mesh
from tempcons.faces.head import Head
from tempcons.painting.footage import Footage
from tempcons.painting.settings import FOLDER, PaintSettings
from tempcons.runtime.progress import track
from tempcons.video.write import atomic_file

log = logging.getLogger(__name__)

CONSIDERED = 300  # frames with a face, from the first on
TURNED, LEAST_TURN = 0.55, 0.2  # sines of the yaw: that shows a cheek well; that is worth a frame of its own
OPEN_EYE = 0.045  # gap of the lids over the height of the face
COVER_COST, MOUTH_COST, MOTION_COST = 4.0, 2.0, 0.1  # of all of the face; of a gap as high as it; of an eye distance/s
NAMED_FRAME = re.compile(r"_frame_(\d+)")


def write_frames(source: Path, settings: PaintSettings) -> list[Path]:
    """Write the frames that the settings name, or the best ones, as PNG; a file that was painted on is kept.

    Raises:
        TempconsError: the source can't be read, has no such frame, or shows no face.
    """
    footage, paths = Footage.open(source, settings.apply), []
    positions = list(map(footage.position_of, settings.frames)) or best_frames(footage, settings.poses)
    for position in dict.fromkeys(positions):
        png = cv2.imencode(".png", cv2.cvtColor(footage.clip.frames.take(position), cv2.COLOR_RGB2BGR))[1].tobytes()
        stem = f"{footage.stem}_frame_{footage.clip.frame_ids[position]}"
        names = (settings.apply.root / FOLDER / f"{stem}{f'_{number}' * (number > 1)}.png" for number in count(1))
        paths.append(next(path for path in names if not path.exists() or (path.is_file() and path.read_bytes() == png)))
        with atomic_file(paths[-1]) as partial:
            partial.write_bytes(png)
    return paths


def frame_id_in(path: Path) -> int | None:
    """The frame id in a name like those of :func:`write_frames`."""
    ids = NAMED_FRAME.findall(path.stem)
    return int(ids[-1]) if ids else None


def best_frames(footage: Footage, poses: bool = False) -> list[int]:
    """The position of the best frontal frame; with ``poses`` also one for each side to which the head turns.

    Raises:
        InputError: no face.
    """
    tracked = enumerate(track(footage.heads(), "choosing a frame", len(footage.clip.frames)))
    largest = ((position, max(heads, key=lambda head: head.pose.scale)) for position, heads in tracked if heads)
    rows = [(position, _flaws(head), *head.pose.view[:2]) for position, head in islice(largest, CONSIDERED)]
    if not rows:
        remedy = "it must be a fortieth of the frame's longer side or more; check align.face"
        raise InputError("paint", f"no face in {footage.clip.source}", remedy)
    positions, flaws, yaw, pitch = np.array(rows).T
    chosen = [int((flaws + np.hypot(yaw, pitch / 2)).argmin())]
    for side in (-1, 1) if poses else ():
        costs = np.where(
            side * (yaw - yaw[chosen[0]]) > LEAST_TURN, flaws + np.hypot(yaw - side * TURNED, pitch / 2), np.inf
        )
        chosen += [int(costs.argmin())] if np.isfinite(costs).any() else []
    if poses and len(chosen) < 3:
        log.info("frame: the head turns enough for %d of 3 poses; clip.start looks at a later part", len(chosen))
    return positions[chosen].astype(int).tolist()


def _flaws(head: Head) -> float:
    """0 for a face that is uncovered, sharp and surely tracked, with open eyes and a closed mouth."""
    x, y = head.in_masks[:, :2].astype(int).clip(0, len(head.masks.face) - 1).T
    eyes = min(float(mesh.opening(head.points, eye)) for eye in (mesh.LEFT_EYE, mesh.RIGHT_EYE))
    return float(
        COVER_COST * (1 - head.masks.face[y, x].mean())
        + MOUTH_COST * mesh.opening(head.points, mesh.INNER_LIPS)
        + MOTION_COST * np.linalg.norm(head.velocity) / head.pose.scale
        + max(0, 1 - eyes / OPEN_EYE)
        + (1 - head.confidence)
    )
