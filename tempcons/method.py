"""The two phases on any generator and its codes, without a clip, a face or a cache."""

import copy
import logging
import re
from collections.abc import Sequence
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path
from typing import Any

import numpy as np
import torch
from torch import Tensor, nn

from tempcons.config import PHASES, RECIPE, MetricsConfig, build_recipe, read_settings
from tempcons.consistency.driver import Phases
from tempcons.errors import ConfigError, InputError, check_number, near_names
from tempcons.family import load_family
from tempcons.frames import Frames, to_frames
from tempcons.metrics.evaluate import Evaluator
from tempcons.networks.image_generator import MAX_OVERSHOOT, ImageGenerator, ModuleGenerator, Sampler
from tempcons.preflight import check_components, pick_device
from tempcons.report.report import with_reduction
from tempcons.results import EditedVideo, Generated, anchor_windows
from tempcons.runtime.threads import limit_threads
from tempcons.settings.cli import compose
from tempcons.settings.components import Component
from tempcons.settings.folders import folders_in
from tempcons.settings.recipes import choose_domain, resolve_recipes
from tempcons.settings.typed import build_dataclass, convert_value
from tempcons.training.logger_settings import parse_loggers
from tempcons.training.run_log import RunLog
from tempcons.training.settings import TrainerConfig
from tempcons.video.render import render_frames
from tempcons.weights.fetch import fetch_packaged
from tempcons.weights.settings import FamilyConfig

log = logging.getLogger(__name__)

# Where the source changes along the flow, the target keeps the change: it is real, or the flow is wrong. Without a
# source, the flickering video stands in for it at a lower contrast, so that a change must be this many times as large.
FLICKER_TOLERANCE = 2
DEFAULTS = ("family=custom", "family.generator=null", "edit.file=null", "phase=both")
# The settings of a run that the method reads, next to the recipe's.
READ = (
    *("phase", "seed", "anchor", "anchor_window", "budget", "domain", "flow", "trainer", "callbacks", "logger"),
    *("output.root", "family.flow", "family.measuring_flow", "metrics.every_epochs", "metrics.gradients"),
    *("hydra.searchpath", "--config-dir"),
)


@dataclass(frozen=True)
class Method:
    """The phases for a user's generator, and the settings that say what to do with them."""

    phases: Phases
    phase: str  # which of them to run
    loggers: list[Component]
    settings: dict[str, Any]  # as plain values

    def run(self, folder: Path) -> tuple[Generated, dict[str, float]]:
        """Run the phases; return the last result, and its metrics with those of each stage as ``STAGE/METRIC``.

        Args:
            folder: for the files of loggers and callbacks. It is created only if they write any.
        """
        phase, video = self.phase, self.phases.video
        if phase in ("both", "full") and not video.generator.num_layers:
            log.warning("phase 2 is skipped, as the generator has no weights")
            phase = "latent"
        if self.loggers:
            folder.mkdir(parents=True, exist_ok=True)
        with RunLog(self.loggers, folder, self.settings) as run_log:
            trainer = replace(self.phases.trainer, root_dir=str(folder))
            phases = replace(self.phases, trainer=trainer, loggers=run_log.loggers, log_id=run_log.id)
            results = {"direct": video, **phases.run(phase)}
            metrics = self.measure(results)
            run_log.log_results(metrics, {})
        return list(results.values())[-1], metrics

    def measure(self, results: dict[str, Generated]) -> dict[str, float]:
        """Measure the results as a run does. Metrics that need more frames, or motion, are left out."""
        video, networks = self.phases.video, self.phases.networks
        networks.to_device()
        flows, perceptual = [networks.measuring_flow], networks.perceptual
        evaluator = Evaluator(video.frames, flows, perceptual, video.anchor, (), networks.flow_size, networks.device)
        measured = {name: evaluator.measure(result.frames, name) for name, result in results.items()}
        for name, problem in ((name, metrics.problem) for name, metrics in measured.items() if metrics.problem):
            log.warning("%s can't be measured: %s", name, problem)
        rows = with_reduction(
            {name: metrics.relative_to(measured["direct"]).summary for name, metrics in measured.items()}
        )
        rows = {"": list(rows.values())[-1]} | {f"{name}/": row for name, row in rows.items()}
        return {
            prefix + name: value
            for prefix, row in rows.items()
            for name, value in row.items()
            if isinstance(value, float)
        }


def set_up(
    generator: nn.Module, codes: Tensor, settings: Sequence[str], source: Tensor | None, sample_codes: Sampler | None
) -> Method:
    """Check the arguments of :func:`tempcons.make_consistent`, load the networks, and render the direct edit."""
    raw, composed = _read(settings, on_gpu=isinstance(codes, Tensor) and codes.is_cuda)
    domain = choose_domain(raw["domain"], "out" if source is None else "in")
    composed |= resolve_recipes(raw | {"domain": domain, "edit": {}}, RECIPE, ["custom"])
    recipe, family = build_recipe(composed), build_dataclass(FamilyConfig, composed["family"], "family")
    trainer = TrainerConfig.from_settings(composed["trainer"], composed["callbacks"])
    loggers, metrics = parse_loggers(composed["logger"]), build_dataclass(MetricsConfig, composed["metrics"], "metrics")
    anchor, window, seed = (
        convert_value(int | None, composed[name], name) for name in ("anchor", "anchor_window", "seed")
    )
    check_number("anchor_window", window, 2)
    if composed["phase"] not in PHASES:
        raise ConfigError("config", f"phase = {composed['phase']!r}", near_names(composed["phase"], PHASES))
    if domain["name"] == "in" and source is None:
        raise ConfigError("config", "domain=in keeps the result close to the source frames", "pass source=FRAMES")
    logging.getLogger("pytorch_lightning").setLevel(logging.WARNING)
    check_components(family, [recipe], trainer, loggers)
    codes = _checked_codes(codes, anchor)
    adapted = _adapt(generator, codes, sample_codes)
    source_frames = None if source is None else _source_frames(source, len(codes), adapted)

    fetch_packaged(family.official_weights(None))
    limit_threads(trainer.num_threads)
    networks = load_family(family, pick_device(trainer, family), generator=adapted)
    frames, scenes = render_frames(adapted, codes, None, networks.device), (range(len(codes)),)
    video = EditedVideo(
        codes=codes,
        generator=adapted,
        frames=frames,
        domain=domain["name"],
        frame_ids=np.arange(len(codes)),
        aligned=source_frames or Frames(frames.take(slice(None)) // FLICKER_TOLERANCE),
        windows=anchor_windows(scenes, window, anchor),
        scenes=scenes,
    )
    phases = Phases(
        video=video,
        recipe=recipe,
        networks=networks,
        trainer=trainer,
        seed=seed or 0,
        metrics_every=metrics.every_epochs if loggers or trainer.callbacks else 0,  # nothing else reads the estimates
        log_gradients=metrics.gradients,
    )
    return Method(phases, composed["phase"], loggers, composed)


def _read(settings: Sequence[str], on_gpu: bool) -> tuple[dict[str, Any], dict[str, Any]]:
    names = [setting.lstrip("+~").partition("=")[0] for setting in settings]
    for name in names:
        if not any(re.fullmatch(rf"{re.escape(known)}(\..*)?", name) for known in (*RECIPE, *READ)):
            raise ConfigError("config", f"make_consistent has no setting {name}", near_names(name, (*RECIPE, *READ)))
    quiet = [] if any(name.startswith("logger") for name in names) else ["logger.wandb=disabled"]
    device = [] if on_gpu or "trainer" in names else ["trainer.accelerator=cpu"]
    return read_settings(compose([*DEFAULTS, *quiet, *device, *settings]), folders_in(settings), on_gpu)


def _checked_codes(codes: Tensor, anchor: int | None) -> Tensor:
    if not isinstance(codes, Tensor) or codes.ndim != 3 or len(codes) < 2:
        given = f"have the shape {tuple(codes.shape)}" if isinstance(codes, Tensor) else "are no tensor"
        raise InputError("codes", f"the codes {given}", "(T, L, D) for two frames or more; codes[:, None] gives L = 1")
    if not codes.isfinite().all():
        raise InputError("codes", "the codes aren't all finite", "check how they were made")
    if anchor is not None and not 0 <= anchor < len(codes):
        raise ConfigError("config", f"anchor = {anchor} is not a frame", f"the frames are 0 to {len(codes) - 1}")
    return codes.detach().float().cpu().clone()


def _adapt(generator: nn.Module, codes: Tensor, sample_codes: Sampler | None) -> ImageGenerator:
    """Return a frozen copy of the user's generator on the CPU, with the interface of the phases."""
    if not isinstance(generator, nn.Module):
        raise InputError("generator", f"the generator is a {type(generator).__name__}", "wrap it in an nn.Module")
    # Results of the last forward pass, as weight normalisation keeps them, can't be copied with their graph.
    results = [value for part in generator.modules() for value in vars(part).values() if isinstance(value, Tensor)]
    module = copy.deepcopy(generator, {id(value): value.detach() for value in results if not value.is_leaf})
    module = module.float().cpu()
    if isinstance(module, ImageGenerator):
        return module.requires_grad_(False).eval()
    spread = codes.var(0).mean().sqrt().clamp_min(1e-6)
    sampler = sample_codes or getattr(module, "sample_codes", None) or partial(_sample_near, codes.mean(0), spread)
    return ModuleGenerator(module, codes[0], sampler)


def _sample_near(mean: Tensor, spread: Tensor, count: int, random: torch.Generator) -> Tensor:
    """Sample codes around the clip's mean code (L, D), as far from it as the clip's own are."""
    return mean + spread * torch.randn(count, *mean.shape, generator=random)


def _source_frames(source: Tensor, count: int, generator: ImageGenerator) -> Frames:
    is_adapted = isinstance(generator, ModuleGenerator)
    shape = (count, 3, *(generator.image_size if is_adapted else (generator.size,) * 2))  # type: ignore[misc]
    if not isinstance(source, Tensor) or source.shape != shape or not source.abs().max() <= MAX_OVERSHOOT:
        raise InputError("source", "the source frames don't match the generator's", f"{shape} in [-1, 1] expected")
    source = source.detach().float().cpu()
    return Frames(to_frames(generator.to_square(source) if is_adapted else source))  # type: ignore[operator]


def unwrapped(generator: ImageGenerator) -> nn.Module:
    """Return the user's module within a generator of the phases."""
    return generator.module if isinstance(generator, ModuleGenerator) else generator


@torch.no_grad()
def render_images(generator: nn.Module, codes: Tensor) -> Tensor:
    """Render images (T, 3, H, W) in [-1, 1] at the generator's own size, without rounding them to 8 bits."""
    render = generator.synthesis if isinstance(generator, ImageGenerator) else generator
    return torch.cat([render(code).clamp(-1, 1) for code in codes.split(1)])
