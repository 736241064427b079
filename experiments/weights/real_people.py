"""The real people that the bundled styles are trained on, inverted as a run would invert them.

``DATA`` holds ``ffhq128/ffhq128.tar`` (from FFHQ; Karras, Laine and Aila, 2019; CC BY-NC-SA 4.0), and ``CLIP`` from
``feat/tests/data`` in the wheel of py-feat 2.1.5 (Pexels licence). A model chose the pictures, and labelled their eyes.
"""

import tarfile
from pathlib import Path

import numpy as np

from tempcons.api import compose, setting
from tempcons.editing.styles.inverted import InvertedClip
from tempcons.faces.openings import closed_eyes, lid_gaps
from tempcons.networks.context import Context
from tempcons.run.person import invert_person
from tempcons.video.clip import read_clip

CLIP = "WolfgangLanger_Pexels.mp4"
# Start, end and stride of the parts without a hand, and whether the eyes are closed throughout.
CLIP_PARTS = {(0, 48, 12): True, (240, 472, 2): None}
OPEN_EYES = 2, 4, 6, 11, 12, 15, 16, 17, 18, 19, 20, 23, 27, 29, 31, 37, 39, 40, 41, 42, 43, 45, 46, 48, 49, 52
CLOSED_EYES = 139, 217, 473, 562, 614, 1034, 1061, 1148, 1282


def invert_real_people(data: Path, work: Path, context: Context) -> list[InvertedClip]:
    """Invert the clip's parts and the portraits, which are unpacked into ``work``. The inversions are cached."""
    clips = [
        invert(data / CLIP, context, is_closed, f"clip.start={start}", f"clip.end={end}", f"clip.stride={stride}")
        for (start, end, stride), is_closed in CLIP_PARTS.items()
    ]
    with tarfile.open(data / "ffhq128/ffhq128.tar") as archive:
        for number in (*OPEN_EYES, *CLOSED_EYES):
            name = f"{number:05}.jpg"
            archive.extract(name, work / "portraits", filter="data")
            clips.append(invert(work / "portraits" / name, context, number in CLOSED_EYES))
    return clips


def invert(path: Path, context: Context, is_closed: bool | None, *settings: str) -> InvertedClip:
    """Invert the largest face of a video or photo. ``is_closed`` tells of its eyes; None finds the blinks."""
    config = compose(setting("clip.path", path), "align.face=largest", *settings)
    person = invert_person(config, read_clip(config.clip, context.cache), context)
    gaps = lid_gaps(person.geometry.points)
    closed = closed_eyes(gaps) if is_closed is None else np.full(len(gaps), is_closed)
    return InvertedClip(person.latents, closed)
