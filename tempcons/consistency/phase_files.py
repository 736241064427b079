"""A phase's result in the cache: the settings in its key, and its files."""

from dataclasses import asdict, replace
from pathlib import Path
from typing import Any

from torch import Tensor

from tempcons.base.cache import Cache, CachedStage, component_key
from tempcons.base.frames import Frames
from tempcons.consistency.added_losses import losses_of_phase
from tempcons.consistency.additions.sharpness_guard import Guarded
from tempcons.consistency.edited_video import Rendering
from tempcons.consistency.plan import PhasePlan
from tempcons.consistency.settings import ONLY_PHASE1, ONLY_PHASE2
from tempcons.networks.image_generator import ImageGenerator
from tempcons.networks.weights.stored import save_codes, save_generator, saved_codes, saved_generator

FRAMES_FILE, CODES_FILE, GENERATOR_FILE = "frames.npy", "codes.safetensors", "generator.safetensors"
# Settings that no phase reads: a label, what a run does before and after them, and factors that a plan has applied.
NOT_IN_KEY = ("recipe", "typical_anchor", "residual_motion", "calm_lr_factor", "device_lr_power", "full_step_r_weight")


def settings_key(plan: PhasePlan) -> dict[str, Any]:
    """Return the settings that a phase's result depends on. So a sweep over ``lambda_r`` runs phase 1 once."""
    left_out = (*NOT_IN_KEY, *(ONLY_PHASE2 if plan.phase == "phase1" else ONLY_PHASE1))
    settings = asdict(replace(plan.recipe, losses={}))
    return {
        "recipe": {name: value for name, value in settings.items() if name not in left_out},
        "losses": component_key(losses_of_phase(plan.recipe, plan.phase)),
        "trainer": plan.trainer,
    }


def save_phase(stage: CachedStage, phase: str, guarded: Guarded, generator: ImageGenerator) -> None:
    """Write the codes of phase 1, or the weights in which phase 2's generator differs from this one."""
    result, stage.info["guard"] = guarded
    if phase == "phase1":
        save_codes(stage.folder / CODES_FILE, result.codes)
    else:
        save_generator(stage.folder / GENERATOR_FILE, result.generator, generator)


def load_phase(folder: Path, phase: str, codes: Tensor, generator: ImageGenerator) -> Guarded:
    """Read a finished phase, given the codes (T, ...) and the generator that it started from."""
    if phase == "phase1":
        codes = saved_codes(folder / CODES_FILE)
    else:
        generator = saved_generator(folder / GENERATOR_FILE, generator)
    result = Rendering(codes=codes, generator=generator, frames=Frames.open(folder / FRAMES_FILE), folder=folder)
    return result, Cache.info(folder)["guard"]
