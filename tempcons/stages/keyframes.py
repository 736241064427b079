"""Choosing keyframes, and their direct edit."""

from dataclasses import replace

import numpy as np

from tempcons.compositing.baking.keyframes import MAX_PER_SCENE, select_keyframes
from tempcons.compositing.replacement.propagation import dense_keyframes
from tempcons.compositing.settings import LayerSpec
from tempcons.config import Config
from tempcons.context import Context
from tempcons.editing.config import EditConfig
from tempcons.editing.edit import edit
from tempcons.faces.openings import measure_openings
from tempcons.frames import centred_range
from tempcons.person import Person, Rendered
from tempcons.results import Edited

DRAFT_SPACING = 3.0  # factor on the keyframe spacing of a draft's replacement layer
MAX_MEASURED = 32  # keyframes that are evaluated, unless every frame is rendered


def keyframe_indices(person: Person, spec: LayerSpec, config: Config) -> np.ndarray:
    """Return the indices of the aligned frames to render for a layer. They include a user-chosen anchor."""
    indices = np.arange(len(person.aligned.frame_ids))
    if config.renders_every_frame:
        return indices
    if spec.kind == "replacement":
        chosen = dense_keyframes(person.aligned, person.clip.fps, spec.part, DRAFT_SPACING if config.draft else 1.0)
    else:
        count = 1 if config.draft else min(MAX_PER_SCENE, config.excerpt_frames or MAX_PER_SCENE)
        chosen = select_keyframes(person.geometry, count)
    return np.union1d(chosen, indices[person.aligned.frame_ids == config.anchor])


def direct_edit(
    person: Person,
    edit_config: EditConfig,
    indices: np.ndarray,
    config: Config,
    context: Context,
    for_layer: bool = True,
) -> Edited:
    """Edit the aligned frames at ``indices`` frame by frame, and add what the phases need to know of the face.

    Args:
        for_layer: also render them without the edit, as a layer is baked from both.
    """
    keyframes = person.select(indices)
    edited = edit(
        keyframes.latents, keyframes.inverted, edit_config, context, config.anchor, config.anchor_window, for_layer
    )
    is_style = edited.domain == "out" and config.phase != "direct"  # other edits keep the source's eyes and mouth
    return replace(edited, domain=config.domain, openings=measure_openings(keyframes.geometry) if is_style else None)


def measured_range(edited: Edited, config: Config) -> range:
    """Return the indices of the keyframes that are evaluated, centred on the anchor."""
    count = len(edited.frame_ids)
    return centred_range(edited.anchor, count, count if config.renders_every_frame else MAX_MEASURED)


def measured_part(rendered: Rendered, config: Config) -> Rendered:
    """Restrict keyframes to their :func:`measured_range`. The frames of phase 1 are restricted already."""
    measured = measured_range(rendered.edited, config)
    if len(measured) == len(rendered.edited.frame_ids):
        return rendered
    phases = {name: phase.select(measured) if name == "phase2" else phase for name, phase in rendered.phases.items()}
    return Rendered(rendered.edited.excerpt(measured), phases)
