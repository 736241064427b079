"""The bundled inversion methods. Settings are checked before PyTorch is loaded, so each imports it only to work."""

import math
from dataclasses import dataclass, field, replace
from functools import partial
from typing import TYPE_CHECKING

from tempcons.base.cache import component_key
from tempcons.editing.inversion.interface import Inversion
from tempcons.editing.inversion.settings import JointConfig, PivotalConfig, ProjectionConfig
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
    """Jointly optimised codes, and the noise maps with which each renders its own frame."""

    codes: JointConfig | None = None  # None keeps the pivot's codes
    detail: bool = True  # without the maps, or on a generator that has no detail encoder, the codes render alone
    blurs_frame_edge = False

    def invert(self, aligned: Aligned, context: Context, draft: bool = False) -> Latents:
        from tempcons.editing.inversion.invert import joint_codes, with_detail

        if self.codes is None:
            latents = self.pivot.invert(aligned, context, draft)
        else:
            encode = partial(self.encode, context=context)
            latents = joint_codes(aligned, encode, component_key(self.pivot), self.codes, context, draft)
        return with_detail(latents, aligned.frames, context) if self.detail else latents

    def for_references(self) -> Joint:
        return replace(self, codes=self.codes and replace(self.codes, steps=math.ceil(self.codes.steps / 2)))


@dataclass(frozen=True, kw_only=True)
class PTI(PivotedInversion):
    """The pivot's codes, then pivotal tuning of the generator's weights."""

    pivotal: PivotalConfig

    def invert(self, aligned: Aligned, context: Context, draft: bool = False) -> Latents:
        from tempcons.editing.inversion.invert import with_pivotal_tuning

        latents = self.pivot.invert(aligned, context, draft)
        return latents if draft else with_pivotal_tuning(latents, aligned.frames, self.pivotal, context)


def adds_detail(inversion: Inversion) -> bool:
    """Return whether a bundled method gives each frame its own detail, if the generator has a detail encoder."""
    if isinstance(inversion, PTI):
        return adds_detail(inversion.pivot)
    return isinstance(inversion, Joint) and inversion.detail


def inversion_name(inversion: Inversion) -> str:
    """Return the option that selects a bundled method, or else the name of the method's class."""
    if type(inversion) is Encoder:
        return inversion.network
    options: dict[type, str] = {Joint: "joint", PTI: "pti", Projection: "optimization"}
    return options.get(type(inversion), type(inversion).__name__)
