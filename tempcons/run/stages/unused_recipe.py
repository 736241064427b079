"""Foresees a run's phases from its settings, its networks and its clip's length, to warn of unused settings."""

import logging
from collections.abc import Iterator
from dataclasses import replace

from tempcons.compositing.settings import MAX_PER_SCENE, ON_MESH
from tempcons.consistency.edited_video import anchor_windows
from tempcons.consistency.generator_phase import tunes_kernels
from tempcons.consistency.pairs import frame_pairs
from tempcons.consistency.setup.unused_settings import (
    PlannedPhases,
    warn_of_unread_defaults,
    warn_of_unused_phase_settings,
)
from tempcons.editing.inversion.methods import Encoder
from tempcons.networks.family import Family
from tempcons.run.config import Config

log = logging.getLogger(__name__)


def warn_of_unused_recipe(config: Config, family: Family, frames: int) -> None:
    """Log one warning for each typed setting of the losses and phases that no layer of any person uses."""
    has_phases = frames > 1 and not config.draft
    people = (config, *config.others) if has_phases else ()
    planned = [phases for person in people for phases in _planned_phases(person, family, frames)]
    warn_of_unused_phase_settings(config.typed, planned, config.trainer)
    if planned and config.compare is None:
        warn_of_unread_defaults(config.typed, config.composed, planned)
    has_no_steps = all(phases.recipe.phase1.steps is None and phases.recipe.phase2.steps is None for phases in planned)
    if "budget" in config.typed and config.compare is None and has_no_steps and type(config.inversion) is Encoder:
        log.warning("budget has no effect: an encoder takes no steps, and this recipe counts epochs")


def _planned_phases(config: Config, family: Family, clip_frames: int) -> Iterator[PlannedPhases]:
    """Yield the phases of each kind of layer. The cuts aren't known yet, so the clip counts as one scene."""
    generator = family.generator
    phase = config.phase
    if "wplus" in config.baselines:  # it trains with the settings of phase 1
        phase = {"direct": "latent", "generator": "both"}.get(phase, phase)
    for kind in config.layer_kinds:
        recipe = config.recipe_of(kind)
        frames = min(clip_frames, MAX_PER_SCENE) if kind in ON_MESH else clip_frames
        scenes = [range(frames)]
        windows = anchor_windows(scenes, config.anchor_window, None)
        video = replace(
            config.phase_input,
            frames=frames,
            pairs=len(frame_pairs(windows, scenes, recipe.pairs)),
            flow_size=family.flow_size,
            has_proxy=family.has_proxy(generator),
            has_kernels=tunes_kernels(generator, recipe, config.domain == "in"),
        )
        yield PlannedPhases(
            phase=phase,
            recipe=recipe,
            video=video,
            num_layers=generator.num_layers,
            has_faces=True,
            has_part_masks=kind not in ON_MESH,
            has_anchor=config.anchor is not None and len(windows) == 1,
        )
