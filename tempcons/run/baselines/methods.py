"""Baselines: other methods, shown in the same table as a run's result. A baseline's fields are its settings."""

import logging
import re
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import torch

from tempcons.base.frames import Frames
from tempcons.base.settings.catalogue import Catalogue
from tempcons.base.settings.components import TARGET, Component, is_component
from tempcons.base.settings.typed import Positive, build_dataclass
from tempcons.consistency.settings import Recipe
from tempcons.consistency.stage_names import COMPARISONS, CONTROLS, STAGES, STILL
from tempcons.editing.config import EditConfig
from tempcons.editing.inversion.latents import Latents
from tempcons.editing.kept_detail import detail_weight
from tempcons.editing.load import load_edit
from tempcons.editing.parse import parse_edit
from tempcons.errors import ConfigError, near_names
from tempcons.faces.edited_crops import EditedCrops
from tempcons.networks.context import Context
from tempcons.networks.render import render_frames
from tempcons.run.baselines.interface import Baseline, PriorSettings
from tempcons.video.clip import ClipConfig, read_clip

log = logging.getLogger(__name__)

# Names of a run's own videos, which a baseline can't use.
RESERVED_NAMES = {"input", *STAGES, "controls", "side_by_side", *CONTROLS, *COMPARISONS} - set(STILL)


@dataclass(frozen=True)
class DeepVideoPriorBaseline(PriorSettings, Baseline):
    """Deep Video Prior, trained on the clip from scratch (Lei et al. 2020)."""

    def frames(self, edited: EditedCrops, latents: Latents, recipe: Recipe, context: Context) -> Frames:
        from tempcons.run.baselines.dvp import DeepVideoPrior, fit_video_prior

        family = context.family
        trainer = context.trainer.alone()

        def make(folder: Path) -> None:
            module = DeepVideoPrior(family.perceptual, context.seed, self)
            fit_video_prior(module, edited.aligned, edited.frames, trainer, folder, family.device)

        depends = {"source": edited.aligned, "edited": edited.frames, "settings": self, "seed": context.seed}
        depends |= {"trainer": trainer.cache_key(), **family.cache_key("perceptual")}
        return Frames.open(context.cache.get("dvp", depends, make, resumable=True) / "frames.npy")


@dataclass(frozen=True)
class ExplicitBaseline(Baseline):
    """Optimises each frame's code separately with the losses of phase 1 (Xu 2022, Fig. 6)."""

    lr: Positive  # learning rate of Adam, in the units of the codes

    def frames(self, edited: EditedCrops, latents: Latents, recipe: Recipe, context: Context) -> Frames:
        from tempcons.consistency.driver import Phases
        from tempcons.run.baselines.explicit import optimise_codes

        phases = Phases.of(edited, recipe, context)

        def make(folder: Path) -> None:
            codes = optimise_codes(phases, self.lr, folder)
            render_frames(edited.generator, codes, folder / "frames.npy", context.family.device)

        depends = {"settings": self, **phases.key("phase1")}
        return Frames.open(context.cache.get("wplus", depends, make, resumable=True) / "frames.npy")


@dataclass(frozen=True)
class EditBaseline(Baseline):
    """Applies another editing method frame by frame: the Latent Transformer (Xu 2022, Section 4.5)."""

    edit: EditConfig

    def official_weights(self) -> list[str]:
        return self.edit.official_weights()

    def frames(self, edited: EditedCrops, latents: Latents, recipe: Recipe, context: Context) -> Frames:
        family = context.family
        edit = load_edit(self.edit, family)

        @torch.no_grad()
        def make(folder: Path) -> dict[str, Any]:
            faded = latents.generator.with_detail_weight(detail_weight(self.edit, latents, family))
            codes, generator = edit.apply(latents.codes, faded)
            render_frames(generator, codes, folder / "frames.npy", family.device)
            return {"weights": edit.files}

        depends = {"latents": latents, "edit": self.edit, "files": edit.files, **family.cache_key("networks")}
        return Frames.open(context.cache.get("other_edit", depends, make) / "frames.npy")


@dataclass(frozen=True)
class ExternalBaseline(Baseline):
    """The output of another tool for the same clip: a video, or a folder of frames."""

    path: str

    def __post_init__(self) -> None:
        if not Path(self.path).exists():
            raise ConfigError(
                "config", f"baselines: no such file or folder: {self.path}", f"the working directory is {Path.cwd()}"
            )

    def frames(self, edited: EditedCrops, latents: Latents, recipe: Recipe, context: Context) -> Frames:
        from tempcons.consistency.metrics.evaluate import check_same_clip

        frames = read_clip(ClipConfig(self.path), context.cache).frames
        check_same_clip(frames, edited.frames, self.path, "the direct edit")
        return frames


KINDS = {"dvp": DeepVideoPriorBaseline, "wplus": ExplicitBaseline, "latent_transformer": EditBaseline}


def parse_baselines(values: Any, family: str, edit: str, catalogue: Catalogue) -> dict[str, Baseline]:
    """Build the baselines by name. An entry is the path of another tool's output, a component, or one of KINDS.

    The Latent Transformer is left out, with a warning, if it has no weights for the family and the edit.

    Raises:
        TempconsError: an unknown baseline, wrong settings, or a path that doesn't exist.
    """
    baselines: dict[str, Baseline] = {}
    for name, value in values.items():
        if name in RESERVED_NAMES or not re.fullmatch(r"[A-Za-z]\w*", name):
            raise ConfigError("config", f"a baseline can't be called {name!r}", "choose another name, such as dvp2")
        where = f"baselines.{name}"
        if isinstance(value, str):
            baselines[name] = ExternalBaseline(value)
        elif is_component(value):
            baselines[name] = Component.from_setting(value, where).build(Baseline)
        elif KINDS.get(name) is EditBaseline and not value.get("edit", {}).keys() & {family, TARGET}:
            lacking = f"family={family}" if "edit" in value else f"edit={edit}"
            log.warning("the baseline %s is left out, as it has no public weights for %s", name, lacking)
        elif name in KINDS:
            edits = {"edit": parse_edit(value["edit"], family, catalogue, f"{where}.edit")} if "edit" in value else {}
            baselines[name] = build_dataclass(KINDS[name], value | edits, where)
        else:
            hint = f"{near_names(name, KINDS)}; results of another tool: +baselines.NAME=PATH"
            raise ConfigError("config", f"no baseline {name!r}", hint)
    return baselines
