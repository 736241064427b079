"""The bundled inversion methods. Settings are checked before PyTorch is loaded, so each imports it only to work."""

from __future__ import annotations

import math
from dataclasses import dataclass, field, replace
from functools import partial
from typing import TYPE_CHECKING

from tempcons.base.cache import component_key
from tempcons.editing.inversion.interface import Inversion
from tempcons.editing.inversion.settings import JointConfig, NoiseConfig, PivotalConfig, ProjectionConfig
from tempcons.errors import ConfigError, near_names
from tempcons.networks.weights.registry import find_file, is_path
from tempcons.networks.weights.settings import ENCODERS

if TYPE_CHECKING:
    from torch import Tensor

    from tempcons.base.frames import Frames
    from tempcons.editing.inversion.latents import Latents
    from tempcons.faces.aligned import Aligned
    from tempcons.networks.context import Context


@dataclass(frozen=True)
class Encoder(Inversion):
    """The codes of an encoder, frame by frame."""

    network: str = "encoder"  # "encoder" is bundled; or "e4e", "restyle_psp", "restyle_e4e", or a checkpoint of those

    def __post_init__(self) -> None:
        names = ["encoder", *ENCODERS]
        if is_path(self.network):
            find_file(self.network)
        elif self.network not in names:
            raise ConfigError("config", f"inversion.network = {self.network!r}", near_names(self.network, names))

    @property
    def encoder(self) -> str:
        return self.network

    def encode(self, frames: Frames, context: Context) -> Tensor:
        from tempcons.editing.inversion.invert import encode

        return encode(frames, context.family)


@dataclass(frozen=True)
class Projection(Inversion):
    """Each frame's code, optimised from the mean code. It suits any generator."""

    projection: ProjectionConfig = field(default_factory=ProjectionConfig)

    def encode(self, frames: Frames, context: Context) -> Tensor:
        from tempcons.editing.inversion.projection import project

        return project(frames, context.family, self.projection, context.trainer.checkpointing)


@dataclass(frozen=True)
class PivotedInversion(Inversion):
    """A method that starts from the codes of another."""

    # The method that gives the starting codes. Settings may give it as a component, or as the name of an option.
    pivot: Inversion = field(default_factory=Encoder)

    @property
    def encoder(self) -> str | None:
        return self.pivot.encoder

    def encode(self, frames: Frames, context: Context) -> Tensor:
        return self.pivot.encode(frames, context)


@dataclass(frozen=True)
class Joint(PivotedInversion):
    """Jointly optimised codes, then fitted noise maps. Either step is skipped if its settings are None."""

    codes: JointConfig | None = None
    noise: NoiseConfig | None = None

    def invert(self, aligned: Aligned, context: Context, draft: bool = False) -> Latents:
        from tempcons.editing.inversion.invert import joint_codes, with_learned_noise

        if self.codes is None:
            latents = self.pivot.invert(aligned, context, draft)
        else:
            encode = partial(self.encode, context=context)
            latents = joint_codes(aligned, encode, component_key(self.pivot), self.codes, context, draft)
        return latents if draft or not self.noise else with_learned_noise(latents, aligned.frames, self.noise, context)

    def for_references(self) -> Joint:
        codes = self.codes and replace(self.codes, steps=math.ceil(self.codes.steps / 2))
        noise = self.noise and replace(self.noise, steps=math.ceil(self.noise.steps / 3), finest_ratio=0.0)
        return replace(self, codes=codes, noise=noise)


@dataclass(frozen=True, kw_only=True)
class PTI(PivotedInversion):
    """The pivot's codes, then pivotal tuning of the generator's weights."""

    pivotal: PivotalConfig

    def invert(self, aligned: Aligned, context: Context, draft: bool = False) -> Latents:
        from tempcons.editing.inversion.invert import with_pivotal_tuning

        latents = self.pivot.invert(aligned, context, draft)
        return latents if draft else with_pivotal_tuning(latents, aligned.frames, self.pivotal, context)


def may_fit_noise(inversion: Inversion) -> bool:
    """Return whether an inversion may give the generator moving noise maps. A user's own class may."""
    if type(inversion) is Joint and inversion.noise is not None:
        return True
    if type(inversion) is Joint or type(inversion) is PTI:
        return may_fit_noise(inversion.pivot)
    return type(inversion) not in (Encoder, Projection)


def inversion_name(inversion: Inversion) -> str:
    """Return the option that selects a bundled method, or else the name of the method's class."""
    if type(inversion) is Encoder:
        return inversion.network
    options: dict[type, str] = {Joint: "joint", PTI: "pti", Projection: "optimization"}
    return options.get(type(inversion), type(inversion).__name__)
