"""``tempcons frame``: choose good frames to paint on, and write them."""

import io
import logging
import re
from itertools import islice
from pathlib import Path

import numpy as np
from PIL import Image

from tempcons.base.runtime.progress import track
from tempcons.errors import NoFaceError
from tempcons.faces import mesh
from tempcons.faces.head import Head
from tempcons.studio.filters.folders import numbered_names
from tempcons.studio.filters.portrait.coverage import MIN_POOR_FRAMES
from tempcons.studio.keyframes.footage import Footage
from tempcons.studio.keyframes.settings import FOLDER, PaintSettings
from tempcons.video.clip_frames import Clip
from tempcons.video.images import source_profile
from tempcons.video.write import atomic_file

log = logging.getLogger(__name__)

MAX_CANDIDATES = 300  # only this many frames with a face are considered, from the start
SIDE_YAW = 0.55  # sine of the yaw that shows a cheek well
MIN_YAW_DIFFERENCE = 0.2  # a side view must differ from the frontal frame by this much in the sine of the yaw
KEYFRAME_REACH = 0.45  # one keyframe covers hair and headwear up to this distance in the sines of yaw and pitch
OPEN_EYE = 0.045  # the gap between the lids of an open eye, relative to the face's height
OCCLUSION_COST = 4.0  # the cost of a fully occluded face
MOUTH_COST = 2.0  # the cost of a mouth gap equal to the face's height
MOTION_COST = 0.1  # the cost of a speed of one eye distance per second
# The corners (x, y) of boxes around head and chest, in eye distances from the bridge of the nose.
HEAD_BOX, CHEST_BOX = ((-1.6, -2.6), (1.6, 2)), ((-3, 2), (3, 6))
CUT_OFF_COSTS = np.array([4.0, 1.5])  # the costs if the head's box or the chest's box lies entirely outside the frame
FRAME_ID_PATTERN = re.compile(r"_frame_([1-9]\d*|0)(?!\d)")


def write_frames(source: Path, settings: PaintSettings) -> list[Path]:
    """Write the frames that the settings name, or the best ones, as PNG. A painted file is never overwritten.

    Raises:
        TempconsError: the source can't be read, has no such frame, or shows no face.
    """
    footage = Footage.open(source, settings.apply)
    positions = list(map(footage.position_of, settings.frames)) or best_frames(footage, settings.poses)
    return [write_frame(footage, position) for position in dict.fromkeys(positions)]


def write_frame(footage: Footage, position: int, pixels: np.ndarray | None = None) -> Path:
    """Write a frame, or ``pixels`` (H, W, 3) in its place, under a name that holds no other picture."""
    png = encode_frame(footage.clip, position, pixels)
    stem = f"{footage.stem}_frame_{footage.clip.frame_ids[position]}"
    names = (footage.settings.root / FOLDER / f"{name}.png" for name in numbered_names(stem))
    path = next(path for path in names if not path.exists() or (path.is_file() and path.read_bytes() == png))
    with atomic_file(path) as partial:
        partial.write_bytes(png)
    return path


def encode_frame(clip: Clip, position: int, pixels: np.ndarray | None = None) -> bytes:
    """Encode a frame, or ``pixels`` in its place, as a PNG with the colour profile of its source."""
    png = io.BytesIO()
    image = Image.fromarray(clip.frames.take(position) if pixels is None else pixels)
    image.save(png, "PNG", compress_level=1, icc_profile=source_profile(clip.source))
    return png.getvalue()


def frame_id_in(path: Path) -> int | None:
    """Parse the frame id from a file name of :func:`write_frames`; None if it has none."""
    ids = FRAME_ID_PATTERN.findall(path.stem)
    return int(ids[-1]) if ids else None


def best_frames(footage: Footage, poses: bool = False) -> list[int]:
    """Return the position of the best frontal frame; with ``poses``, also one for each side that the head turns to.

    Raises:
        InputError: no face.
    """
    size = footage.clip.frames.size
    tracked = enumerate(track(footage.heads(), "choosing a frame", len(footage.clip.frames)))
    largest = ((position, max(heads, key=lambda head: head.pose.scale)) for position, heads in tracked if heads)
    rows = [
        (position, _frame_cost(head) + _cut_off(head, size), *head.pose.view[:2])
        for position, head in islice(largest, MAX_CANDIDATES)
    ]
    if not rows:
        remedy = "it must be a fortieth of the frame's longer side or more; check align.face"
        raise NoFaceError("paint", f"no face in {footage.clip.source}", remedy)
    positions, base_costs, yaw, pitch = np.array(rows).T
    chosen = [int((base_costs + np.hypot(yaw, pitch / 2)).argmin())]
    for side in (-1, 1) if poses else ():
        is_turned = side * (yaw - yaw[chosen[0]]) > MIN_YAW_DIFFERENCE
        costs = np.where(is_turned, base_costs + np.hypot(yaw - side * SIDE_YAW, pitch / 2), np.inf)
        if np.isfinite(costs).any():
            chosen += [int(costs.argmin())]
    if poses and len(chosen) < 3:
        log.info("frame: the head turns enough for %d of 3 poses; clip.start looks at a later part", len(chosen))
    covering = _covering_set(np.column_stack([yaw, pitch]), base_costs, chosen)
    if len(covering) > len(chosen):
        ids = ",".join(map(str, footage.clip.frame_ids[positions.astype(int)][covering]))
        log.info(
            "frame: the head turns, so an edit of hair or headwear needs several keyframes: frame=%s writes them", ids
        )
    return positions[chosen].astype(int).tolist()


def _covering_set(views: np.ndarray, costs: np.ndarray, chosen: list[int]) -> list[int]:
    """Greedily add good frames to the chosen indices until nearly all poses (T, 2) are within reach of one."""
    reaches = np.linalg.norm(views[:, None] - views, axis=2) < KEYFRAME_REACH
    while (missing := ~reaches[chosen].any(0)).sum() >= MIN_POOR_FRAMES:
        chosen = [*chosen, int((missing * reaches[:, missing].sum(1) / (1 + costs)).argmax())]
    return chosen


def frontal_cost(head: Head) -> float:
    """Return the cost that the best frontal frame minimises."""
    yaw, pitch = head.pose.view[:2]
    return _frame_cost(head) + float(np.hypot(yaw, pitch / 2))


def _cut_off(head: Head, size: tuple[int, int]) -> float:
    """Return a cost for the parts of head and chest outside a frame of size (H, W), which can't be edited."""
    corners = head.points[mesh.NOSE_BRIDGE, :2] + head.pose.scale * np.array([HEAD_BOX, CHEST_BOX])
    shown = np.ptp(corners.clip(0, size[::-1]), axis=1).prod(1) / np.ptp(corners, axis=1).prod(1)
    return float(CUT_OFF_COSTS @ (1 - shown))


def _frame_cost(head: Head) -> float:
    """Return a cost that is 0 for an unoccluded, sharp, confidently tracked face with open eyes and a closed mouth."""
    x, y = head.in_masks[:, :2].astype(int).clip(0, len(head.masks.face) - 1).T
    eyes = min(float(mesh.opening(head.points, eye)) for eye in (mesh.LEFT_EYE, mesh.RIGHT_EYE))
    return float(
        OCCLUSION_COST * (1 - head.masks.face[y, x].mean())
        + MOUTH_COST * mesh.opening(head.points, mesh.INNER_LIPS)
        + MOTION_COST * np.linalg.norm(head.velocity) / head.pose.scale
        + max(0, 1 - eyes / OPEN_EYE)
        + (1 - head.confidence)
    )
