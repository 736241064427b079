"""Settings of the two phases. This module can be imported without Lightning."""

from dataclasses import asdict, dataclass, field, replace
from typing import Annotated, Any, Literal

from tempcons.base.settings.components import TARGET, Component
from tempcons.base.settings.typed import (
    Count,
    Fraction,
    NonNegative,
    Positive,
    PositiveCount,
    Range,
    build_dataclass,
    convert_value,
    settings_of,
)
from tempcons.consistency.edited_video import ALL_LEVELS, Level
from tempcons.errors import ConfigError, check_number
from tempcons.networks.training.settings import WARM_UP_FRACTION, Schedule

MapperInit = Literal["zero", "random", "solved", "calm"]

PHASE_NAMES = ("phase1", "phase2")
OWN_TERMS = ("photo", "eps", "rf", "r", "m", "target", "sharp")  # names of the bundled losses in logs
PHASES = ("direct", "latent", "generator", "both", "full")  # the values of the setting ``phase``
# The section of the logged settings that names the inversion, the precision, and the recipe's replaced values.
USED = "used"
PLAN = "plan"  # the section that says what each phase has trained with; see :mod:`.plan`
RATES = ("lr", "kernel_lr")  # the learning rates of a phase, one for each kind of parameter
MOTION_WARM_UP_STEPS = 8  # the preconditioner of mapper=motion must have seen this many gradients
# Settings that only one phase reads.
ONLY_PHASE1 = (
    *("alpha", "lambda_rf", "mapper", "mapper_init", "calm_lr_factor", "thumbnails", "target_pixels", "fixed_anchor"),
    *("mapper_levels", "lambda_m_phase1", "phase1"),
)
ONLY_PHASE2 = (
    *("lambda_r", "r_factor", "lambda_m", "regularise_every", "weight_decay", "max_r_weight"),
    *("full_step_r_weight", "first_layer", "last_layer", "frozen_share", "phase2"),
)


@dataclass(frozen=True)
class LossConfig:
    """An :class:`~tempcons.consistency.added_losses.AddedLoss` with its weight."""

    loss: Component
    weight: float = 1.0
    phases: list[str] | None = None  # None takes the phases that the loss's class names

    @classmethod
    def of(cls, loss: type, weight: float, **arguments: float) -> LossConfig:
        """Name a class, with its arguments."""
        return cls(Component({TARGET: f"{loss.__module__}.{loss.__name__}", **arguments}), weight)

    @classmethod
    def from_setting(cls, values: Any, where: str) -> LossConfig:
        """Split a setting into ``weight``, ``phases`` and the loss's own settings."""
        component = Component.from_setting(values, where)
        own = {name: value for name, value in values.items() if name not in ("weight", "phases")}
        weight = convert_value(float, values.get("weight", 1.0), f"{where}.weight")
        phases = convert_value(list[str] | None, values.get("phases"), f"{where}.phases")
        return cls(replace(component, values=own), weight, phases)


@dataclass(frozen=True)
class PhaseSettings:
    """Optimiser settings of one phase. :func:`~tempcons.consistency.plan.make_plan` adapts them to a run."""

    lr: Positive  # learning rate of Adam, or of the SGD that trains the mappers "motion" and "frames"
    epochs: Count  # an epoch is one pass over the pairs, unless ``steps`` gives its length
    schedule: Schedule = "constant"  # after the warm-up: "constant" (the paper), or "cosine", which decays to 0
    # learning rate of Muon for the generator's convolution kernels; None: Adam trains them too
    kernel_lr: NonNegative | None = None
    steps: Count | None = None  # steps per epoch; 0: no training; None: one pass over the pairs
    # side of the square that a step renders, as a fraction of the frame's side
    patch: Annotated[float, Range(0, 1, above=True)] = 1.0
    growth: NonNegative = 0.0  # above 32 frames, ``steps`` is multiplied by (frames / 32) ** growth
    detail_factor: Positive = 1.0  # ``steps`` is multiplied by this if each frame has all of its own detail
    warm_up: Fraction = WARM_UP_FRACTION  # fraction of the steps over which the learning rate rises; the paper has none
    divide_steps: bool = False  # several devices divide ``steps`` among them; otherwise each takes them all
    repeat_pairs: bool = False  # an epoch repeats the pairs until it has ``steps``; otherwise these are an upper limit

    @property
    def is_divided(self) -> bool:
        """Whether several devices each take only a part of ``steps``."""
        return self.divide_steps and bool(self.steps)

    @property
    def rates(self) -> dict[str, float]:
        """The learning rates that are set, by name."""
        return {name: getattr(self, name) for name in RATES if getattr(self, name) is not None}


@dataclass(frozen=True, kw_only=True)
class Recipe:
    """Loss weights (Eq. 3, 5, 8) and training settings for one edit."""

    recipe: str  # label for logs and tables; it has no effect on training
    alpha: float  # step size of the code update (Eq. 2); see :mod:`.additions.step_size`
    lambda_photo: float  # photometric loss (Eq. 1)
    lambda_eps: float  # flow consistency (Eq. 3, 5, 8)
    lambda_rf: float  # size of the residuals (Eq. 4); phase 1
    lambda_r: float  # local regularisation (Eq. 7); phase 2
    lambda_m: float  # similarity to the input outside the edit (Eq. 6); phase 2, in-domain
    lambda_m_phase1: float = 0.0  # the same in phase 1; the released code has it, but the paper doesn't
    lambda_l1: float = 1.0  # mean absolute difference, added to each LPIPS of the losses and masks; not in the paper
    r_factor: float = 0.1  # factor of both terms of L_r, as in PTI; Eq. 7 has none
    lambda_target: float  # distance to the target video; not in the paper
    lambda_sharp: float  # local detail lost relative to the direct edit; not in the paper
    min_sharpness: float = 0.0  # relative to the direct edit; a phase that ends below it is partly undone
    target_solver: Literal["registered_mean", "steady"] = "registered_mean"  # see :mod:`.additions.target`
    # How strongly the target ties distant frames together; 0 only removes flicker. In the registered mean, the anchor
    # counts about 4 times this as much as the frame itself. "steady" averages colours over about 16 times as many
    # frames in each direction.
    target_anchor: float
    # How strongly the target is tied to the direct edit. The registered mean averages about 1 / target_data frames in
    # each direction, and at most 13. "steady" removes about 1 / (1 + target_data) of the flicker.
    target_data: float
    # phase 1: weight of the pixels' root mean square error within the distance to the target
    target_pixels: float = 0.0
    pairs: Literal["anchor", "neighbour", "both"]  # "anchor" is the paper's; "both" repeats anchor pairs twice
    # phase 1 trains against the anchor's image in the direct edit; the trained MLP still moves the anchor's code
    fixed_anchor: bool = False
    typical_anchor: bool = False  # a run's anchor is a typical, sharp frame; otherwise the middle one
    rare_frames: bool = False  # every third step prefers the frames that few others resemble
    # A last warp gives the result the motion of its source (:mod:`.additions.motion`). None adds it unless each frame
    # has all of its own detail, which keeps that motion.
    residual_motion: bool | None = False
    pairs_per_step: PositiveCount  # batch size in frame pairs, per device
    regularise_every: PositiveCount  # steps between two evaluations of L_r; the term is scaled by this number
    # each step of phase 2 pulls the weights back towards the original ones, by this times lambda_r
    weight_decay: float = 0.0
    max_r_weight: float | None = None  # with a weight decay, a larger lambda_r than this raises only that decay
    full_step_r_weight: Positive | None = None  # a larger weight of L_r than this shortens Muon's steps in phase 2
    first_layer: Count  # the first synthesis convolution that phase 2 tunes; 0 for all
    last_layer: int | None = None  # the last one that it tunes, in both domains; None for all
    frozen_share: float  # fraction of the synthesis layers, counted from the last, that is frozen out-of-domain
    visibility: float  # k of M^vis = exp(-k eps)
    outside_power: float  # power of (1 - M^PD) in Eq. 6
    mask_eps: bool = True  # L_eps is weighted by M^vis, as in the released code; otherwise it covers all pixels
    mask_parts: bool = True  # blinks and speech count as occlusions; not in the paper
    detach_masks: bool  # stop gradients at the masks; otherwise masking out pixels also lowers the loss
    # Where phase 1 starts: at the direct edit ("zero"), near it ("random"), or at solved residuals, which bring
    # it close to a solved target ("solved") or make it change little ("calm"). "calm" acts like "solved" if no motion
    # step is possible. Both act like "zero" with the mapper "levels", and "solved" also does without a target.
    mapper_init: MapperInit
    calm_lr_factor: Positive = 0.1  # of phase 1's learning rate at the calm codes; with more, its steps add flicker
    # What gives the residuals: the paper's MLP on the codes, an MLP on their principal components, or a table.
    mapper: Literal["levels", "motion", "frames"] = "levels"
    mapper_levels: tuple[Level, ...] | None = ALL_LEVELS  # those that the paper's MLP moves; None takes the edit's
    thumbnails: bool = False  # train phase 1 on the generator's low-resolution proxy, if it has one
    # Devices that divide a phase's steps multiply its learning rates and weight decay by their number to this power.
    device_lr_power: float = 0.5
    phase1: PhaseSettings
    phase2: PhaseSettings
    # further terms by name; None removes one
    losses: dict[str, LossConfig | None] = field(default_factory=dict, hash=False)

    def __post_init__(self) -> None:
        for name, value in vars(self).items():
            if isinstance(value, float):
                check_number(name, value, 0)
        for name in self.losses:
            if name in OWN_TERMS or not str(name).isidentifier():
                raise ConfigError("config", f"a loss can't be called {name!r}", "choose another name, such as mine")
        if self.mapper_levels == ():
            raise ConfigError("config", "mapper_levels is empty", f"name some of {', '.join(ALL_LEVELS)}")
        check_number("last_layer", self.last_layer, self.first_layer)

    @property
    def r_weight(self) -> float:
        """The weight of L_r. That is ``lambda_r``, unless ``max_r_weight`` limits it."""
        if self.max_r_weight is None or not self.weight_decay:
            return self.lambda_r
        return min(self.lambda_r, self.max_r_weight)

    def differences_from(self, other: Recipe) -> dict[str, Any]:
        """Return the plain values of those settings that another recipe doesn't share."""
        others = asdict(other)
        return {name: value for name, value in asdict(self).items() if value != others[name]}


RECIPE: tuple[str, ...] = tuple(settings_of(Recipe))  # the names of a recipe's settings


def build_recipe(values: dict[str, Any]) -> Recipe:
    """Build a recipe from a run's settings, ignoring those that don't belong to it."""
    return build_dataclass(Recipe, {name: values[name] for name in RECIPE if name in values}, "")
