"""Runs whose edit consists of retouches. They invert nothing, and measure crops of the composited frames."""

from pathlib import Path

import numpy as np

from tempcons.compositing.baking.keyframes import MAX_PER_SCENE, select_keyframes
from tempcons.context import Context
from tempcons.faces.crop import crop_face
from tempcons.frames import Frames, write_frames
from tempcons.person import Person, Rendered
from tempcons.results import Clip, Edited, Rendering, anchor_windows


def retouched_keyframes(person: Person, retouched: Clip, context: Context) -> Rendered:
    """Return aligned crops of the retouched clip's keyframes, which take the direct edit's place in the report."""
    person = person.select(select_keyframes(person.geometry, MAX_PER_SCENE))
    aligned, latents, size = person.inverted, person.latents, context.family.size

    def make(folder: Path) -> None:
        frames = map(retouched.frames.take, np.searchsorted(retouched.frame_ids, aligned.frame_ids).tolist())
        crops = (crop_face(*pair, size, fade=True)[None] for pair in zip(frames, aligned.quads, strict=True))
        write_frames(folder / "frames.npy", (len(aligned.frames), size, size), crops)

    folder = context.cache.get("retouch", {"clip": retouched.key, "aligned": aligned.key}, make)
    edited = Edited(
        codes=latents.codes,
        generator=latents.generator,
        frames=Frames.open(folder / "frames.npy"),
        folder=folder,
        domain="in",
        frame_ids=aligned.frame_ids,
        unedited=Rendering(codes=latents.codes, generator=latents.generator, frames=aligned.frames, folder=folder),
        aligned=aligned.frames,
        windows=anchor_windows(aligned.scenes, None, None),
        scenes=tuple(aligned.scenes),
    )
    return Rendered(edited, {})
