"""The typed configuration: built from Hydra's, and validated before any stage runs."""

import dataclasses
from contextlib import suppress
from dataclasses import dataclass
from typing import Any

from omegaconf import DictConfig, OmegaConf, flag_override
from omegaconf.errors import OmegaConfBaseException

from tempcons.baselines.interface import Baseline
from tempcons.compositing.settings import LayerKind, StitchConfig
from tempcons.consistency.settings import Recipe
from tempcons.editing.config import EditConfig, parse_edit
from tempcons.errors import ConfigError, check_number, near_names
from tempcons.faces.mesh import WEIGHTS as FACE_MESH
from tempcons.faces.settings import AlignConfig
from tempcons.faces.tracking.detection import WEIGHTS as FACE_DETECTOR
from tempcons.inversion.settings import InversionConfig
from tempcons.planning.unused_settings import warn_of_edit_with_people
from tempcons.settings.help import CONF
from tempcons.settings.old_names import nearest_inversion, without_gone
from tempcons.settings.people import settings_per_person
from tempcons.settings.typed import build_dataclass
from tempcons.training.run_log import LoggerConfig
from tempcons.training.settings import TrainerConfig
from tempcons.video.clip import ClipConfig
from tempcons.video.output import RenderConfig
from tempcons.weights.settings import FamilyConfig

PHASES = ("direct", "latent", "generator", "both", "full")
DERIVED = ("composed", "others", "replacement_recipe")  # fields of Config that are no settings


@dataclass(frozen=True)
class OutputConfig:
    """The folder for the outputs of runs (root), and the stage cache that all runs share (cache)."""

    root: str
    cache: str


@dataclass(frozen=True)
class MetricsConfig:
    """Settings of the evaluation."""

    every_epochs: int  # epochs between measurements during training; 0 disables them
    controls: bool  # also measure trivial methods that lower the warping error
    slice_row: float  # row of the x-t slices, as a fraction of the height
    identity: bool = False  # measure whether the face stays the same person (metrics/identity.py)
    gradients: bool = False  # measure each loss term's part of the gradient

    def __post_init__(self) -> None:
        check_number("metrics.every_epochs", self.every_epochs, 0)
        if not 0 <= self.slice_row <= 1:
            raise ConfigError("config", f"metrics.slice_row = {self.slice_row}", "a fraction from 0 to 1")


@dataclass(frozen=True)
class SweepConfig:
    """The folder name of a sweep, and the metrics that an optimising sweeper minimises."""

    name: str | None
    objectives: list[str]


@dataclass(frozen=True, kw_only=True)
class Config:
    """All settings of a run. The nested settings are documented in their own classes."""

    phase: str  # "direct", "latent" (phase 1), "generator" (phase 2 alone), "both" or "full" (both, and compositing)
    seed: int
    every_frame: bool  # False: a composited video is made from keyframes only
    excerpt_frames: int | None  # limit on the keyframes that are inverted for a person; None: invert all frames
    draft: bool  # a quick preview: the direct edit, without fitting the generator's noise
    anchor: int | None  # frame id of the anchor; None: the middle frame of each scene
    anchor_window: int | None  # frames that share an anchor; None: all of a scene
    clip: ClipConfig
    align: AlignConfig
    family: FamilyConfig
    inversion: InversionConfig
    edit: EditConfig
    recipe: Recipe  # loss weights, resolved for this edit
    compare: Recipe | None = None  # a second recipe to evaluate
    baselines: dict[str, Baseline]  # other methods to evaluate
    stitch: StitchConfig
    trainer: TrainerConfig
    logger: LoggerConfig
    metrics: MetricsConfig
    render: RenderConfig
    output: OutputConfig
    sweep: SweepConfig
    dry_run: bool
    composed: dict[str, Any]  # the settings as plain values, with the recipes resolved for this edit
    others: tuple["Config", ...] = ()  # settings for the other people, if ``people`` gives each their own edit
    replacement_recipe: Recipe | None = None  # see :meth:`for_layer`

    def __post_init__(self) -> None:
        if self.phase not in PHASES:
            raise ConfigError("config", f"phase = {self.phase!r}", near_names(self.phase, PHASES))
        if self.align.face == "all" and self.phase != "full":
            raise ConfigError("config", f"align.face=all with phase={self.phase}", "compositing needs phase=full")
        if not 0 <= self.seed < 2**32:
            raise ConfigError("config", f"seed = {self.seed}", f"from 0 to {2**32 - 1}")
        check_number("excerpt_frames", self.excerpt_frames, 2)
        check_number("anchor_window", self.anchor_window, 2)
        self.edit.check(self.family.name, self.inversion.name)

    @property
    def title(self) -> str:
        """The names of the edit and the recipe."""
        return f"{self.edit.name}, {self.recipe.recipe}"

    @property
    def renders_every_frame(self) -> bool:
        """Whether all frames are rendered, not just keyframes: on request, for comparisons, and for styles."""
        has_layers = self.phase == "full" or self.draft
        compared = not has_layers or self.compare or self.baselines
        is_layer = self.stitch.detail and self.stitch.tuning is None and self.edit.domain == "in"
        return bool(self.every_frame or compared or not is_layer)

    @property
    def is_on_mesh(self) -> bool:
        """Whether keyframes are rendered, and the edit's files say that they all become surfaces or accessories."""
        kinds = {part.reversed_layer or part.layer if part.strength < 0 else part.layer for part in self.edit.parts}
        return kinds <= {"surface", "accessory"} and self.stitch.region == "face" and not self.renders_every_frame

    @property
    def is_compared(self) -> bool:
        """Whether other methods are measured too. They start from the codes of the direct edit."""
        return bool(self.compare or self.baselines or self.metrics.controls)

    @property
    def generated_parts(self) -> list[EditConfig]:
        """The parts of the edit that the generator renders. Retouches replace it where the video is made of layers."""
        has_layers = (self.phase == "full" or self.draft) and self.stitch.detail and self.edit.domain == "in"
        return [part for part in self.edit.parts if not has_layers or self.is_compared or not part.prompt_retouches]

    def for_layer(self, kind: LayerKind) -> "Config":
        """Return the settings for a layer's keyframes.

        An edit on the mesh may need a replacement on some people, as new glasses do to remove old ones. That layer
        shows the generator's pixels, so the recipe's values for "mesh" don't apply to it.
        """
        if kind != "replacement" or self.replacement_recipe is None:
            return self
        return dataclasses.replace(self, recipe=self.replacement_recipe)

    def official_weights(self) -> list[str]:
        """Return the names of all downloads that the run needs."""
        family = self.family.name
        names = self.family.official_weights(self.inversion.encoder)
        names += [name for part in self.generated_parts for name in part.official_weights(family)]
        names += [FACE_MESH, *(FACE_DETECTOR for part in self.edit.parts if part.examples)]
        names += [name for baseline in self.baselines.values() for name in baseline.official_weights(family)]
        names += [name for other in self.others for name in other.official_weights()]
        return list(dict.fromkeys(names))


def parse(config: DictConfig) -> Config:
    """Validate Hydra's configuration and convert it to a :class:`Config`.

    Raises:
        ConfigError: the first invalid setting.
    """
    try:
        composed: Any = OmegaConf.to_container(config, resolve=True, throw_on_missing=True)
    except OmegaConfBaseException as error:
        name = getattr(error, "full_key", None) or "?"
        raise ConfigError("config", f"{name}: {str(error).splitlines()[0]}", "set it on the command line") from error
    composed = without_gone(composed)
    known = [*RECIPE, "people", *(f.name for f in dataclasses.fields(Config) if f.name not in DERIVED)]
    for name in composed.keys() - set(known):
        raise ConfigError("config", f"no setting {name}", near_names(str(name), known))
    first, *others = (_parse(values) for values in settings_per_person(composed))
    warn_of_edit_with_people(composed)
    return dataclasses.replace(first, others=tuple(others))


def _parse(composed: dict[str, Any]) -> Config:
    """Build the configuration for one person."""
    config = _build(composed, on_mesh=False)
    if not config.is_on_mesh:
        return config
    return dataclasses.replace(_build(composed, on_mesh=True), replacement_recipe=config.recipe)


def _build(composed: dict[str, Any], on_mesh: bool) -> Config:
    edit = parse_checked_edit(composed)
    inversion = nearest_inversion(composed["inversion"], composed["family"]["name"], CONF)
    composed = composed | recipes_for(edit, composed, on_mesh) | {"inversion": inversion}
    values = {name: value for name, value in composed.items() if name not in (*RECIPE, "people")} | {"edit": edit}
    values["recipe"] = build_dataclass(Recipe, {name: composed[name] for name in RECIPE if name in composed}, "")
    if isinstance(values.get("compare"), dict):  # a comparison renders every frame, whatever its recipe sets
        values["compare"] = {name: value for name, value in values["compare"].items() if name != "every_frame"}
    if values.setdefault("baselines", {}):
        from tempcons.baselines.methods import parse_baselines  # loads PyTorch

        values["baselines"] = parse_baselines(values["baselines"], build_dataclass)
    return build_dataclass(Config, {**values, "composed": composed}, "")


RECIPE = [f.name for f in dataclasses.fields(Recipe)]


def parse_checked_edit(composed: dict[str, Any]) -> EditConfig:
    """Parse and validate the settings of the edit."""
    return parse_edit(composed["edit"], build_dataclass)


def recipes_for(edit: EditConfig, composed: dict[str, Any], on_mesh: bool) -> dict[str, Any]:
    """Resolve both recipes for an edit. A value may be keyed by edit name, family, "mesh" or domain."""
    selectors = (edit.name, composed["family"]["name"], *(["mesh"] if on_mesh else []), edit.domain)

    def resolve(value: Any) -> Any:
        if not isinstance(value, dict):
            return value
        if value.keys() & {"in", "out"}:
            return next((value[selector] for selector in selectors if selector in value), None)
        return {name: resolve(part) for name, part in value.items()}

    return {name: resolve(composed[name]) for name in (*RECIPE, "compare") if name in composed}


def choose_values(config: DictConfig) -> None:
    """Resolve the recipes for the edit in place, as a run does. Missing values stay ``???``."""
    composed: Any = OmegaConf.to_container(config, resolve=True)
    try:
        edit = parse_checked_edit(composed)
    except ConfigError:  # the edit is incomplete, such as a stack without entries
        return
    on_mesh = False
    with suppress(ConfigError):  # other settings may be missing or wrong, and are still shown
        on_mesh = parse(config).is_on_mesh
    with flag_override(config, ["struct", "readonly"], [False, False]):
        config.update(recipes_for(edit, composed, on_mesh))
