"""The typed configuration: built from Hydra's, and validated before any stage runs."""

import dataclasses
from dataclasses import dataclass
from typing import Annotated, Any

from omegaconf import DictConfig, OmegaConf

from tempcons.base.settings.catalogue import Catalogue
from tempcons.base.settings.cli import explain_settings
from tempcons.base.settings.components import Component, components_in
from tempcons.base.settings.folders import make_importable
from tempcons.base.settings.origin import Origin
from tempcons.base.settings.per_person import settings_per_person
from tempcons.base.settings.recipes import choose_domain, plain_values, resolve_recipes
from tempcons.base.settings.resolve import resolve_settings
from tempcons.base.settings.typed import Count, Fraction, Range, build_dataclass, settings_of
from tempcons.compositing.settings import ON_MESH, LayerKind, StitchConfig
from tempcons.consistency.plan import MethodPlan, PhaseInput, make_plan
from tempcons.consistency.settings import PHASE_NAMES, RECIPE, Recipe, build_recipe
from tempcons.consistency.setup.method_settings import MethodSettings, build_method_settings
from tempcons.consistency.stage_names import STILL
from tempcons.editing.config import EditConfig
from tempcons.editing.editors import AdaptedGenerator
from tempcons.editing.inversion.interface import Inversion
from tempcons.editing.inversion.methods import PTI, PivotedInversion, adds_detail
from tempcons.editing.parse import parse_edit
from tempcons.errors import ConfigError, near_names
from tempcons.faces.lids import WEIGHTS as EYE_LANDMARKS
from tempcons.faces.masks.person import PERSON_WEIGHTS
from tempcons.faces.mesh import WEIGHTS as FACE_MESH
from tempcons.faces.settings import AlignConfig
from tempcons.networks.training.settings import computes_on_gpu
from tempcons.networks.weights.settings import FACE_RECOGNITION, FamilyConfig
from tempcons.run.baselines.interface import Baseline
from tempcons.run.bundled_targets import BUNDLED
from tempcons.video.clip import ClipConfig
from tempcons.video.output import RenderConfig

# The fields of Config that are no settings.
DERIVED = ("composed", "others", "mesh_recipe", "may_run_own_code", "origin")


@dataclass(frozen=True)
class MetricsConfig:
    """Settings of the evaluation."""

    every_epochs: Count  # epochs between measurements during training; 0 disables them
    controls: bool  # also measure trivial methods that lower the warping error
    slice_row: Fraction  # row of the x-t slices, as a fraction of the height
    identity: bool = False  # measure whether the face stays the same person (run/metrics/identity.py)
    gradients: bool = False  # measure each loss term's part of the gradient
    same_motion_step: bool = False  # the baselines and the compared recipe get the motion step if the result has it


@dataclass(frozen=True)
class OutputConfig:
    """The folder for the outputs of runs (root), and the stage cache that all runs share (cache)."""

    root: str
    cache: str


@dataclass(frozen=True)
class SweepConfig:
    """The folder name of a sweep, and the metrics that an optimising sweeper minimises."""

    name: str | None
    objectives: Any  # a search checks them before its first trial


@dataclass(frozen=True, kw_only=True)
class Config(MethodSettings):
    """All settings of a run. The nested settings are documented in their own classes."""

    every_frame: bool  # False: a composited video is made from reference frames only
    # The number of reference frames in a scene for a layer on the mesh, at most 10. None inverts all frames.
    excerpt_frames: Annotated[int, Range(2)] | None
    draft: bool  # a quick preview: the direct edit of codes whose optimisation has stopped early
    clip: ClipConfig
    align: AlignConfig
    family: FamilyConfig
    inversion: Inversion
    edit: EditConfig
    mesh_recipe: Recipe  # the recipe for the reference frames of a layer on the mesh
    compare: Recipe | None = None  # a second recipe to evaluate
    baselines: dict[str, Baseline]  # other methods to evaluate
    stitch: StitchConfig
    metrics: MetricsConfig
    render: RenderConfig
    output: OutputConfig
    sweep: SweepConfig
    dry_run: bool
    others: tuple[Config, ...] = ()  # settings for the other people, if ``people`` gives each their own edit
    may_run_own_code: bool = False  # the settings name a class that isn't bundled, or come from a user's folder
    origin: Origin = dataclasses.field(default=Origin(), compare=False)  # the files and overrides of the settings

    def __post_init__(self) -> None:
        super().__post_init__()
        if self.align.face == "all" and self.phase != "full":
            raise ConfigError("config", f"align.face=all with phase={self.phase}", "compositing needs phase=full")
        if isinstance(self.inversion, PTI) and any(isinstance(p.editor, AdaptedGenerator) for p in self.edit.parts):
            finding = f"edit={self.edit.name} brings its own generator, inversion=pti tunes another"
            raise ConfigError(
                "config", finding, "set domain=out or inversion=restyle_psp, as the paper does (Section 4.2)"
            )
        if self.composites and self.stitch.tuning is not None and self.edit.domain == "out":
            finding = f"stitch tuning is only for in-domain edits, and edit={self.edit.name} is a style"
            raise ConfigError("config", finding, "set stitch=feather")
        if self.metrics.controls and (taken := self.baselines.keys() & STILL):
            finding = f"the baseline {min(taken)} has the name of one of the controls"
            raise ConfigError("config", finding, "rename it, or set metrics.controls=false")

    @property
    def title(self) -> str:
        """The names of the edit and the recipe."""
        return f"{self.edit.name}, {self.recipe.recipe}"

    @property
    def composites(self) -> bool:
        """Whether the edit of a video is composited into it. Otherwise the run ends with the aligned crops."""
        return self.phase == "full" or self.draft

    @property
    def renders_every_frame(self) -> bool:
        """Whether all frames are rendered, not just reference frames: on request, for comparisons, and for styles."""
        compared = not self.composites or self.compare or self.baselines
        is_layer = self.stitch.detail and self.stitch.tuning is None and self.edit.domain == "in"
        return bool(self.every_frame or compared or not is_layer)

    @property
    def is_compared(self) -> bool:
        """Whether other methods are measured too. They start from the codes of the direct edit."""
        return bool(self.compare or self.baselines or self.metrics.controls)

    @property
    def all_parts(self) -> list[EditConfig]:
        """The single edits of all people."""
        return [part for person in (self, *self.others) for part in person.edit.parts]

    @property
    def generated_parts(self) -> list[EditConfig]:
        """The parts of the edit that the generator renders. Stand-ins replace it where the video is made of layers."""
        has_layers = self.composites and self.stitch.detail and self.edit.domain == "in"
        return [part for part in self.edit.parts if not has_layers or self.is_compared or not part.stand_ins]

    @property
    def layer_kinds(self) -> list[LayerKind]:
        """The kinds of the layers that go through the phases. The run measures the first one."""
        if self.renders_every_frame:
            return ["replacement"] if self.generated_parts else []
        kinds = {self.stitch.layer_kind(part.layer_kind) for part in self.generated_parts}
        return [kind for kind in ("replacement", *ON_MESH) if kind in kinds]

    def recipe_of(self, kind: LayerKind) -> Recipe:
        """Return the recipe of a layer's phases."""
        return self.mesh_recipe if kind in ON_MESH and not self.renders_every_frame else self.recipe

    @property
    def measured_recipe(self) -> Recipe:
        """The recipe of the layer that the run measures."""
        return self.recipe_of(self.layer_kinds[0]) if self.layer_kinds else self.recipe

    @property
    def expected_plan(self) -> MethodPlan:
        """The plan of that layer, as far as it is known without the clip and the networks. No run reads it."""
        keeps_motion = self.domain == "out" and adds_detail(self.inversion) and self.family.name == "mobile"
        video = PhaseInput(domain=self.domain, can_follow_source=self.renders_every_frame, keeps_motion=keeps_motion)
        return make_plan(self.measured_recipe, video, self.trainer)

    def official_weights(self) -> list[str]:
        """Return the names of all downloads that the run needs."""
        names = self.family.official_weights(self.inversion.encoder)
        names += [name for part in self.generated_parts for name in part.official_weights()]
        names += [FACE_MESH, EYE_LANDMARKS, *([FACE_RECOGNITION] if self.metrics.identity else [])]
        if self.renders_every_frame and self.phase != "direct":
            names.append(PERSON_WEIGHTS)
        names += [name for baseline in self.baselines.values() for name in baseline.official_weights()]
        names += [name for other in self.others for name in other.official_weights()]
        return list(dict.fromkeys(names))


# Settings that are converted into fields with other names, or used before a Config is built.
CONVERTED = (*RECIPE, "budget", "callbacks", "codes", "people")
SETTINGS = (*CONVERTED, "flow", *(name for name in settings_of(Config) if name not in DERIVED))


def parse(config: DictConfig, origin: Origin) -> Config:
    """Validate Hydra's configuration and convert it to a :class:`Config` for this machine.

    Editors, inversions and baselines are created here. The other components need PyTorch, and are checked when a run
    starts.

    Raises:
        ConfigError: the first invalid setting.
    """
    if config.get("codes") is not None:
        raise ConfigError("config", "codes=FILE works only for train.py", "from Python, call tempcons.make_consistent")
    raw, composed = resolve_settings(config, SETTINGS, origin, computes_on_gpu(config))
    with explain_settings():
        first, *others = (_parse(raw, values, origin) for values in settings_per_person(composed))
    has_own_code = bool(origin.folders) or any(part.target not in BUNDLED for part in components_in(composed))
    return dataclasses.replace(first, others=tuple(others), may_run_own_code=has_own_code, origin=origin)


def _parse(raw: dict[str, Any], composed: dict[str, Any], origin: Origin) -> Config:
    """Build the configuration for one person."""
    family = build_dataclass(FamilyConfig, composed["family"], "family")
    catalogue = Catalogue(origin.folders)
    edit = parse_edit(composed["edit"], family.name, catalogue)
    domain = choose_domain(raw["domain"], edit.domain, origin)
    raw = raw | {"domain": domain, "edit": raw["edit"] | {"recipes": edit.recipes}}
    composed = composed | {"inversion": with_pivots(composed["inversion"], composed, catalogue)}
    method = build_method_settings(raw, composed)
    values = {name: value for name, value in method.composed.items() if name not in CONVERTED}
    values |= vars(method)
    values |= {
        "family": family,
        "edit": edit,
        "mesh_recipe": build_recipe(resolve_recipes(raw, RECIPE, on_mesh=True)),
        "inversion": Component.from_setting(composed["inversion"], "inversion").build(Inversion),
    }
    if isinstance(values.get("compare"), dict):  # a comparison starts from the run's direct edit of every frame
        values["compare"] = {name: value for name, value in values["compare"].items() if name != "every_frame"}
    if values.setdefault("baselines", {}):
        from tempcons.run.baselines.methods import parse_baselines  # loads PyTorch

        values["baselines"] = parse_baselines(values["baselines"], family.name, edit.name, catalogue)
    config = build_dataclass(Config, values, "")
    return dataclasses.replace(config, composed=config.composed | _replaced_values(config))


def _replaced_values(config: Config) -> dict[str, Any]:
    """Return the recipe's values that differ for the measured layer, so that the logs show those that are used."""
    replaced = config.measured_recipe.differences_from(config.recipe)
    for phase in replaced.keys() & PHASE_NAMES:
        replaced[phase] = {name: replaced[phase].get(name, value) for name, value in config.composed[phase].items()}
    return replaced


def with_pivots(
    inversion: dict[str, Any] | str, settings: dict[str, Any], catalogue: Catalogue, where: str = "inversion"
) -> dict[str, Any]:
    """Replace the name of an option, for an inversion or the ``pivot`` of ours, by that option's settings."""
    if isinstance(inversion, str):
        if inversion not in (known := catalogue.names("inversion")):
            raise ConfigError("config", f"{where} = {inversion!r}", near_names(inversion, known))
        read_by_options = {name: settings[name] for name in ("budget", "family")}
        option = OmegaConf.create(read_by_options | {"inversion": catalogue.load("inversion", inversion)})
        inversion = plain_values(option)["inversion"]
        assert isinstance(inversion, dict)
        make_importable((component.target for component in components_in(inversion)), catalogue.folders)
    if "pivot" in inversion and Component.from_setting(inversion, where).is_subclass(PivotedInversion):
        return inversion | {"pivot": with_pivots(inversion["pivot"], settings, catalogue, f"{where}.pivot")}
    return inversion
