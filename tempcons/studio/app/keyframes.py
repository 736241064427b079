"""Edited frames on the page: hand one out, bake it when it comes back, and mark it on the timeline."""

from dataclasses import replace
from itertools import count
from pathlib import Path
from typing import Any

import numpy as np

from tempcons.compositing.renderer import Renderer
from tempcons.faces.head import TrackedHead
from tempcons.faces.tracking.selection import PersonChoice
from tempcons.faces.tracking.tracker import LAG
from tempcons.studio.app.library import Painting
from tempcons.studio.app.opening import clamp_part
from tempcons.studio.app.session import Session
from tempcons.studio.filters.settings import ApplySettings
from tempcons.studio.keyframes.canvas import encode_frame, frame_id_in
from tempcons.studio.keyframes.filters import Baked, PaintedKeyframe, bake_pictures
from tempcons.studio.keyframes.footage import Footage
from tempcons.studio.keyframes.settings import PaintSettings
from tempcons.video.buffer import RgbBuffer
from tempcons.video.clip import ClipConfig


def painted_canvas(session: Session, frame_id: int, painting: Baked | None) -> bytes:
    """Return a frame at full size as a PNG, with a painting on the face that is nearest to the painted one."""
    frame = RgbBuffer(session.clip.frames.take(frame_id))
    if painting is not None:
        footage = _footage(session, frame_id)
        last = painting.keyframes[-1]
        heads = list(footage.heads())[footage.position_of(frame_id)]
        if isinstance(last, PaintedKeyframe):
            heads = sorted(heads, key=lambda head: float(np.linalg.norm(head.points - last.keyframe.head.points)))[:1]
        Renderer(painting.for_clip.layers).render(frame_id, frame, list(map(TrackedHead, heads, count())))
    return encode_frame(session.clip, frame_id, frame.pixels)


def without_keyframe(session: Session, painting: Painting, frame_id: int) -> Painting | None:
    """Return a painting without the keyframe of one frame; None if that is its only one."""
    pictures = {other: picture for other, picture in painting.pictures.items() if other != frame_id}
    if not pictures:
        return None
    keyframes = [baked for baked in painting.baked.keyframes if baked.frame_id != frame_id]
    last = list(pictures)[-1]  # baking any remaining picture again merges all remaining keyframes
    earlier = Painting(replace(painting.baked, keyframes=keyframes), pictures)
    return bake_keyframe(session, pictures[last], earlier, last)


def bake_keyframe(session: Session, picture: Path, earlier: Painting | None, frame_id: int | None = None) -> Painting:
    """Bake an edited frame. If ``frame_id`` or its name says which it is, only the frames around that one are read."""
    footage = _footage(session, frame_id_in(picture) if frame_id is None else frame_id)
    settings = PaintSettings(footage.settings, frames=() if frame_id is None else (frame_id,))
    baked = bake_pictures(footage, [picture], settings, earlier.baked if earlier else None)
    if len(baked.by_person) > 1:  # a tile belongs to one face
        note = "the paint on other people; give each a picture of their own"
        baked = replace(baked, left_out=(*baked.left_out, note))
    return Painting(baked, (earlier.pictures if earlier else {}) | {baked.frame_ids[0]: picture})


def timeline_marks(painting: Baked) -> dict[str, Any]:
    """Return the ids of the keyframes, and the poorly covered stretches among the frames that were shown so far."""
    by_frame = painting.coverage.by_frame
    poor = []
    for first, last in painting.coverage.poor_spans():
        worst = min(range(first, last + 1), key=lambda frame_id: by_frame.get(frame_id, 1))
        poor.append({"first": first, "last": last, "worst": worst})
    keyframes = sorted({baked.frame_id for baked in painting.keyframes})
    return {"keyframes": keyframes, "poor": poor}


def _footage(session: Session, around: int | None) -> Footage:
    total = len(session.frames)
    part = session.part if around is None else clamp_part(around - LAG, around + LAG, total)
    clip = ClipConfig("any") if total == 1 else ClipConfig("any", part.start, len(part))
    return Footage.open(session.clip.source, ApplySettings(person=PersonChoice("all"), clip=clip))
