"""Choosing keyframes and rendering them: the direct edit, then phases 1 and 2."""

from dataclasses import replace

import numpy as np

from tempcons.compositing.baking.keyframes import MAX_PER_SCENE, select_keyframes
from tempcons.compositing.replacement.propagation import dense_keyframes
from tempcons.compositing.settings import LayerSpec
from tempcons.config import Config
from tempcons.consistency.curves import replay_curve
from tempcons.consistency.generator_phase import tune_generator
from tempcons.consistency.latent_phase import refine_latents
from tempcons.consistency.openings import measure_openings
from tempcons.consistency.settings import Recipe
from tempcons.consistency.target import solve_target
from tempcons.context import Context
from tempcons.editing.config import EditConfig
from tempcons.editing.edit import edit
from tempcons.frames import centred_range
from tempcons.person import Person, Rendered
from tempcons.results import Edited, Rendering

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


def render_keyframes(
    person: Person,
    edit_config: EditConfig,
    indices: np.ndarray,
    config: Config,
    context: Context,
    for_layer: bool = True,
) -> Rendered:
    """Edit the aligned frames at ``indices``, and run the phases that ``config.phase`` selects.

    Args:
        for_layer: also render them without the edit, as a layer is baked from both.
    """
    keyframes = person.select(indices)
    edited = edit(
        keyframes.latents, keyframes.inverted, edit_config, context, config.anchor, config.anchor_window, for_layer
    )
    if edited.domain == "out" and config.phase != "direct":  # other edits keep the source's eyes and mouth
        edited = replace(edited, openings=measure_openings(keyframes.geometry))
    return Rendered(edited, run_phases(config.phase, edited, config.recipe, context, measured_range(edited, config)))


def run_phases(
    phase: str, edited: Edited, recipe: Recipe, context: Context, measured: range | None = None
) -> dict[str, Rendering]:
    """Run phase 1 ("latent"), phase 2 ("generator"), neither ("direct") or both, and return their results by name.

    Args:
        measured: the frames that phase 1 renders; None renders all. Phase 2 needs only its codes.
    """
    phases: dict[str, Rendering] = {}
    if phase == "direct":
        return phases
    target, codes = solve_target(edited, recipe, context), edited.codes
    if phase != "generator":
        refined = refine_latents(edited, target, recipe, context, measured)
        phases["phase1"], codes = refined, refined.codes
        replay_curve(context.log_id, "phase1", refined.folder)
    if phase != "latent":
        phases["phase2"] = tune_generator(edited, codes, target, recipe, context)
        replay_curve(context.log_id, "phase2", phases["phase2"].folder)
    return phases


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
