"""The two phases as cached stages of a run."""

from collections.abc import Callable
from dataclasses import asdict, dataclass, fields, replace
from functools import cached_property
from pathlib import Path
from typing import Any

from torch import Tensor

from tempcons.base.cache import component_key
from tempcons.base.frames import Frames, Positions
from tempcons.base.runtime.stage_log import logged_stage
from tempcons.consistency.added_losses import losses_of_phase
from tempcons.consistency.additions.sharpness_guard import Guarded
from tempcons.consistency.additions.start import Start
from tempcons.consistency.driver import Phases, TrainPhase
from tempcons.consistency.edited_video import EditedVideo, Rendering
from tempcons.consistency.monitoring.curves import replay_curve
from tempcons.consistency.monitoring.measuring import Measurements
from tempcons.consistency.settings import ONLY_PHASE1, ONLY_PHASE2, Recipe
from tempcons.consistency.training import describe_training
from tempcons.networks.context import Context
from tempcons.networks.weights.assets import load_state, save_state
from tempcons.networks.weights.stored import save_codes, save_generator, saved_codes, saved_generator
from tempcons.run.metrics.crops import cached_measurements

# Settings that no phase reads: a label, what a run does before and after them, and factors that a plan has applied.
NOT_IN_KEY = ("recipe", "typical_anchor", "residual_motion", "calm_lr_factor", "device_lr_power")


@dataclass(kw_only=True)
class CachedPhases(Phases):
    """Keeps the results of the phases and of the motion step in the run's cache."""

    context: Context

    @classmethod
    def of(
        cls, edited: EditedVideo, recipe: Recipe, context: Context, measured: Positions | None = None
    ) -> "CachedPhases":
        """Take the networks, the trainer and the loggers from a run's context."""
        shared = ("trainer", "seed", "loggers", "metrics_every", "log_id", "log_gradients")
        return cls(
            video=edited,
            recipe=recipe,
            networks=context.family,
            context=context,
            measured=list(map(int, range(len(edited.codes)) if measured is None else measured)),
            **{name: getattr(context, name) for name in shared},
        )

    def key(self, phase: str) -> dict[str, Any]:
        """Return everything that the result of "phase1" or "phase2" depends on, apart from the codes of phase 1."""
        plan = self.plan(phase)
        unused = ONLY_PHASE2 if phase == "phase1" else ONLY_PHASE1  # so a sweep over lambda_r runs phase 1 once
        settings = asdict(replace(plan.recipe, losses={}))
        return {
            "video": _video_key(self.video),
            # With calm codes, phase 2's target follows from its codes.
            "target": self.start.phase1_target if phase == "phase1" else self.start.solved_target,
            "recipe": {name: value for name, value in settings.items() if name not in (*unused, *NOT_IN_KEY)},
            "losses": component_key(losses_of_phase(plan.recipe, phase)),
            "curve": {"validation": self.metrics_every, "gradients": self.log_gradients},  # cached with the result
            # Other validation pairs change a result only through a callback, so phase=full can reuse phase=both.
            "validated": self.measured if self.trainer.callbacks else None,
            "trainer": plan.trainer.cache_key(),
            "seed": self.seed,
            **self.context.family.cache_key("generator", "perceptual", "flow", "measuring_flow"),
        }

    @cached_property
    def start(self) -> Start:
        return CachedStart(self.video, self.used_recipe, self.networks, self.context)

    def moved(self, frames: Frames, path: Path | None = None) -> tuple[Frames, Tensor]:
        def make(folder: Path) -> None:
            _, flows = Phases.moved(self, frames, folder / "frames.npy")
            save_state(folder / "flows.safetensors", {"flows": flows}, {})

        video = {name: getattr(self.video, name) for name in ("aligned", "scenes", "masks", "domain", "fps")}
        folder = self.context.cache.get("motion", {"frames": frames, **video}, make)
        return Frames.open(folder / "frames.npy"), load_state(folder / "flows.safetensors")[0]["flows"]

    def restore_motion(self, rendering: Rendering) -> Rendering:
        with logged_stage("motion step"):
            return super().restore_motion(rendering)

    @cached_property
    def measurements(self) -> Measurements:
        return cached_measurements(self.video, self.context, self.measured)

    def _trained(self, phase: str, codes: Tensor, train: TrainPhase) -> Guarded:
        generator = self.video.generator

        def make(folder: Path) -> dict[str, Any]:
            result, outcome = train(folder, folder / "frames.npy")
            if phase == "phase1":
                save_codes(folder / "codes.safetensors", result.codes)
            else:
                save_generator(folder / "generator.safetensors", result.generator, generator)
            return {"guard": outcome}

        with logged_stage(f"phase {phase[-1]}", lambda: describe_training(self.plan(phase), folder)):
            depends = {"codes": codes, **self.key(phase)}
            if self.monitor.validates:  # this is a stage of its own, which a run lists also if the phase is cached
                _ = self.measurements.direct
            folder: Path = self.context.cache.get(phase, depends, make, resumable=True)
        replay_curve(self.log_id, phase, folder)
        if phase == "phase1":
            codes = saved_codes(folder / "codes.safetensors")
        else:
            generator = saved_generator(folder / "generator.safetensors", generator)
        result = Rendering(codes=codes, generator=generator, frames=Frames.open(folder / "frames.npy"), folder=folder)
        return result, self.context.cache.info(folder)["guard"]


@dataclass
class CachedStart(Start):
    """Keeps the targets in the run's cache."""

    context: Context

    def solve_target(self, path: Path | None = None) -> Frames:
        settings = self.recipe.target_solver, self.recipe.target_anchor, self.recipe.target_data
        return self._cached({"video": _video_key(self.video), "settings": settings}, super().solve_target)

    def render_calm(self, path: Path | None = None) -> Frames:
        # The key has what the calm codes are solved from. Their own rounding depends on the number of threads.
        depends = {name: getattr(self.video, name) for name in ("codes", "generator", "frames", "aligned", "masks")}
        depends["windows"] = [window.frames for window in self.video.windows]
        depends["alpha"] = self.recipe.alpha
        depends |= self.context.family.cache_key("generator")
        return self._cached(depends, super().render_calm)

    def _cached(self, depends: dict[str, Any], write: Callable[[Path], Frames]) -> Frames:
        def make(folder: Path) -> None:
            write(folder / "frames.npy")

        return Frames.open(self.context.cache.get("target", depends, make) / "frames.npy")


def _video_key(video: EditedVideo) -> dict[str, Any]:
    """Return the fields that the method can read. The others differ between runs that can share their phases."""
    return {field.name: getattr(video, field.name) for field in fields(EditedVideo) if field.compare}
