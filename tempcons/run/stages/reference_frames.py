"""Choosing reference frames, and their direct edit."""

from dataclasses import replace

import numpy as np

from tempcons.base.cache import make_key
from tempcons.compositing.reference_frames import MAX_PER_SCENE, select_references
from tempcons.compositing.replacement.propagation import dense_references
from tempcons.compositing.settings import LayerSpec
from tempcons.consistency.edited_video import Rendering
from tempcons.editing.config import EditConfig
from tempcons.editing.edit import edit
from tempcons.faces.align import crops_of, store_crops
from tempcons.faces.edited_crops import EditedCrops
from tempcons.faces.opening_masks import OpeningMasks
from tempcons.faces.openings import measure_openings, opening_rarity
from tempcons.networks.context import Context
from tempcons.run.config import Config
from tempcons.run.person import Person, PhaseResults
from tempcons.run.stages.person_masks import person_masks
from tempcons.video.clip_frames import Clip

DRAFT_SPACING = 3.0  # factor on the reference frame spacing of a draft's replacement layer


def reference_indices(person: Person, spec: LayerSpec, config: Config) -> np.ndarray:
    """Return the indices of the aligned frames to render for a layer. They include a user-chosen anchor."""
    indices = np.arange(len(person.aligned.frame_ids))
    if config.renders_every_frame:
        return indices
    if spec.kind == "replacement":
        chosen = dense_references(person.aligned, person.clip.fps, spec.part, DRAFT_SPACING if config.draft else 1.0)
    else:
        count = 1 if config.draft else min(MAX_PER_SCENE, config.excerpt_frames or MAX_PER_SCENE)
        chosen = select_references(person.geometry, count)
    return np.union1d(chosen, indices[person.aligned.frame_ids == config.anchor])


def direct_edit(
    person: Person,
    edit_config: EditConfig,
    indices: np.ndarray,
    config: Config,
    context: Context,
    for_layer: bool = True,
    replaces_face: bool = False,
) -> EditedCrops:
    """Edit the aligned frames at ``indices`` frame by frame, and add what the phases need to know of the face.

    Args:
        for_layer: also render them without the edit, as a layer is baked from both.
        replaces_face: the layer shows the generator's eyes and mouth; one on the mesh keeps the source's.
    """
    references = person.select(indices)
    is_whole = config.renders_every_frame and len(indices) == len(person.geometry) and not config.draft
    edited = edit(
        references.latents, references.inverted, edit_config, context, config.anchor, config.anchor_window, for_layer
    )
    edited = replace(edited, domain=config.domain, fps=person.clip.fps, has_gaps=not is_whole)
    if config.phase == "direct":
        return edited
    openings = measure_openings(references.geometry)
    edited = replace(edited, rarity=opening_rarity(openings))
    if not (edit_config.domain == "out" or is_whole or replaces_face):  # it shows the source's eyes and mouth
        return edited
    subject = person_masks(references.geometry, context.cache) if edited.can_follow_source else None
    return replace(edited, masks=OpeningMasks(openings, subject))


def composited_references(person: Person, composited: Clip, context: Context) -> PhaseResults:
    """For an edit that needs no generator, return crops of the composited clip in place of the direct edit."""
    person = person.select(select_references(person.geometry, MAX_PER_SCENE))
    aligned = person.inverted
    latents = person.latents
    references = composited.at(person.inverted.frame_ids)
    key = make_key("composited", {"clip": references, "aligned": aligned})
    crops = replace(
        aligned, frames=crops_of(references, aligned.quads, context.family.size, aligned.blurs_edge), key=key
    )
    unedited = Rendering(codes=latents.codes, generator=latents.generator, frames=aligned.frames)
    edited = replace(unedited, frames=store_crops(crops, context.cache).frames)
    return PhaseResults(EditedCrops.of(edited, unedited, aligned, domain="in", has_gaps=True))
