"""Settings of the inversion methods, in a module that loads without Lightning."""

from dataclasses import dataclass, field

from tempcons.errors import ConfigError, check_number, near_names

OPTIMISATION = "optimization"
# Where codes come from; "encoder" comes with the package.
SOURCES = ("encoder", "e4e", "restyle_psp", "restyle_e4e", OPTIMISATION)
WITH_A_START = ("joint", "pti")  # methods that start from the codes of ``pivot``


def steps_for(frames: int, steps: float, growth: float = 0.25) -> int:
    """Optimiser steps for a clip of ``frames`` frames, where one of 32 takes ``steps``."""
    return max(1, round(steps * (frames / 32) ** growth))


@dataclass(frozen=True)
class JointConfig:
    """Codes of a whole clip at once (:mod:`tempcons.inversion.joint_codes`)."""

    steps: int  # optimiser steps for a clip of 32 frames
    components: int  # principal components of the clip that the codes move along
    moving_rows: int  # the first rows of the codes, which move; the others, mostly colours, are the same in all frames
    lr: float  # peak learning rate of what all frames share
    motion_lr: float  # of what moves, for each way in which it does
    lambda_typical: float  # pull towards the generator's usual codes, where edits work best
    rough_ratio: float = 0.0  # steps on thumbnails before them, for each of ``steps``; 0: there are none

    def __post_init__(self) -> None:
        _check("inversion.codes", self, ("steps", "components", "moving_rows"))


@dataclass(frozen=True)
class NoiseConfig:
    """Noise images of the generator, an own one for each channel, that learn what codes can't draw."""

    steps: int  # optimiser steps for a clip of 32 frames
    sizes: list[int]  # px of the layers whose noise is learned
    # ways in which these images change as the face moves, more in a long clip; none where all rows of codes are read
    changes: int
    finest_size: int  # px of a layer whose noise learns alone after the others
    finest_ratio: float  # such steps for each of ``steps``, whatever the clip's length; 0: there are none
    lr: float  # peak learning rate of Adam
    # weights of squared error and LPIPS
    lambda_l2: float
    lambda_lpips: float

    def __post_init__(self) -> None:
        _check("inversion.noise", self, ("steps",))

    @property
    def finest_steps(self) -> int:
        """Steps in which the finest noise learns alone."""
        return round(self.finest_ratio * self.steps)


@dataclass(frozen=True)
class PivotalConfig:
    """Pivotal tuning of the generator's weights (Roich et al. 2021) on the whole clip."""

    steps: int  # optimiser steps for a clip of 32 frames; a longer one takes as many for each frame
    batch: int  # frames in a step
    lr: float  # learning rate of Adam
    # weights of squared error and LPIPS
    lambda_l2: float
    lambda_lpips: float
    lambda_r: float  # weight of the local regularisation, which keeps the generator as it was around the pivots

    def __post_init__(self) -> None:
        _check("inversion.pivotal", self, ("steps", "batch"))


@dataclass(frozen=True)
class ProjectionConfig:
    """Optimisation of the codes; start, rates and schedule as in the projector of Karras et al. 2020 and PTI."""

    steps: int = 450  # optimiser steps for each batch of frames
    batch: int = 4  # frames optimised together
    lr: float = 0.01  # peak learning rate of Adam
    size: int = 256  # side in px, at most, at which images are compared
    # weights of squared error and LPIPS
    lambda_l2: float = 0.1
    lambda_lpips: float = 1.0

    def __post_init__(self) -> None:
        for name in ("steps", "batch", "size"):
            check_number(f"inversion.projection.{name}", getattr(self, name), 1)


@dataclass(frozen=True)
class InversionConfig:
    """How frames become codes."""

    # "encoder" or an encoder's name (codes alone); "optimization"; "joint": codes of the whole clip, and learned noise;
    # "pti": codes, then pivotal tuning
    name: str
    pivot: str = "encoder"  # where the codes of "joint" and "pti" begin
    # settings of "joint"; without ``noise`` there is none
    codes: JointConfig | None = None
    noise: NoiseConfig | None = None
    pivotal: PivotalConfig | None = None  # settings of "pti"
    projection: ProjectionConfig = field(default_factory=ProjectionConfig)  # settings of "optimization"

    @property
    def source(self) -> str:
        """Where the codes come from."""
        return self.pivot if self.name in WITH_A_START else self.name

    @property
    def encoder(self) -> str | None:
        """Name of the encoder; None: none is needed."""
        return None if self.source == OPTIMISATION else self.source

    def __post_init__(self) -> None:
        if self.source not in SOURCES:
            where = "inversion.pivot" if self.name in WITH_A_START else "inversion.name"
            raise ConfigError("config", f"{where} = {self.source!r}", near_names(self.source, SOURCES))


def _check(where: str, config: object, at_least_one: tuple[str, ...]) -> None:
    for name, value in vars(config).items():
        if isinstance(value, int | float):
            check_number(f"{where}.{name}", value, 1 if name in at_least_one else 0)
