"""Runs whose edit consists of retouches. They invert nothing, and measure crops of the composited frames."""

from dataclasses import replace

from tempcons.base.cache import make_key
from tempcons.compositing.reference_frames import MAX_PER_SCENE, select_references
from tempcons.consistency.edited_video import Rendering
from tempcons.faces.align import crops_of, store_crops
from tempcons.faces.edited_crops import EditedCrops
from tempcons.networks.context import Context
from tempcons.run.person import Person, PhaseResults
from tempcons.video.clip_frames import Clip


def retouched_references(person: Person, retouched: Clip, context: Context) -> PhaseResults:
    """Return crops of the retouched clip's reference frames, which take the direct edit's place in the report."""
    person = person.select(select_references(person.geometry, MAX_PER_SCENE))
    aligned = person.inverted
    latents = person.latents
    references = retouched.at(person.inverted.frame_ids)
    key = make_key("retouched", {"clip": references, "aligned": aligned})
    crops = replace(aligned, frames=crops_of(references, aligned.quads, context.family.size), key=key)
    unedited = Rendering(codes=latents.codes, generator=latents.generator, frames=aligned.frames)
    edited = replace(unedited, frames=store_crops(crops, context.cache).frames)
    return PhaseResults(EditedCrops.of(edited, unedited, aligned, domain="in"), {})
