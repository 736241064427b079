"""Settings of the align stage, which are validated before torch is imported."""

from dataclasses import dataclass
from typing import Literal

from tempcons.base.settings.typed import Count, NonNegative

LOOKAHEAD = 48  # later frames that each mesh is smoothed with; enough to bridge a turn into profile


@dataclass(frozen=True)
class AlignConfig:
    """How the face is detected and tracked."""

    # counter-clockwise rotation, in degrees, that makes a video upright if it is rotated without metadata that says so;
    # "auto" searches for it. Only the networks see the rotated frames: the output keeps the source's orientation.
    turn: Literal["auto", 0, 90, 180, 270]
    # frames without the face raise an "error", are filled in by "interpolate", or stay unedited with "keep_original"
    on_missing: Literal["error", "interpolate", "keep_original"]
    smoothing_s: NonNegative  # standard deviation of the temporal smoothing in seconds; 0.067 is two frames at 30 fps
    # The crop follows the head's mesh in the short term, and the landmarks over this many seconds. With 0, it follows
    # only the landmarks.
    steady_s: NonNegative
    scene_cuts: bool  # detect cuts, and track and smooth each scene separately
    # a .npy file of (T, 68, 2) or (T, 5, 2) landmarks that replaces the detector, with one row for each frame of the
    # clip or of the source and NaN where there is no face. The depth in (T, 68, 3) from face-alignment or (T, 3, 68)
    # from 3DDFA_V2 is ignored.
    landmarks_path: str | None
    # "auto", "largest", "all" or a number; see ``PersonChoice``
    face: str | int
    # left, top, right, bottom of a box around the person's face where it first appears. Frames that show only other
    # people stay unedited.
    face_box: list[float] | None
    lookahead: Count = LOOKAHEAD  # later frames that each mesh is smoothed with; filters and the page use 10
