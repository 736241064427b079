"""The settings ``family``: which networks a run loads. They are validated before torch is imported."""

from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any

from tempcons.base.runtime.run_files import RESULT_FILE
from tempcons.base.settings.components import Component
from tempcons.base.settings.typed import PositiveCount, convert_value
from tempcons.errors import ConfigError, near_names
from tempcons.networks.weights.registry import entries

LPIPS = "alexnet"
FACE_RECOGNITION = "facenet-vggface2"
# The weights of the official encoders, by inversion method (Sections 4.1 and 4.2).
ENCODERS = {"e4e": "e4e-ffhq", "restyle_psp": "restyle-psp-ffhq", "restyle_e4e": "restyle-e4e-ffhq"}
MOBILE = "mobilestylegan-ffhq"
# The image sides in px that each published generator can render.
SIZES = {MOBILE: (256, 512, 1024), "stylegan2-ada-ffhq": (1024,)}


@dataclass(frozen=True)
class FlowConfig:
    """An optical flow estimator, see :class:`~tempcons.networks.flow.FlowNetwork`."""

    network: Component
    size: int | None = None  # side in px at which training computes flow; None: half the generator's, at least 128

    @classmethod
    def from_setting(cls, values: Any, where: str) -> FlowConfig:
        """Split a setting into the size and the network's own settings."""
        component = Component.from_setting(values, where)
        size = convert_value(PositiveCount | None, values.get("size"), f"{where}.size")
        return cls(replace(component, values={name: value for name, value in values.items() if name != "size"}), size)

    @property
    def weights(self) -> str:
        """The network's argument ``weights``, which may name a download or a bundled file; empty without one."""
        return str(self.network.values.get("weights") or "")


@dataclass(frozen=True)
class Calibration:
    """Values that conf/recipe/paper.yaml uses instead of the paper's, which were chosen for StyleGAN2 at 1024 px.

    See :class:`~tempcons.consistency.settings.Recipe` for their meaning, and docs/method.md for the ablation.
    """

    lambda_photo: float
    lambda_eps: float
    lambda_m: float
    last_layer: int | None
    phase2_lr: float
    phase2_schedule: str


@dataclass(frozen=True)
class InversionDefaults:
    """Values that ``inversion=pti`` and ``inversion=paper`` use instead of the paper's."""

    encoder: str  # the network that stands in for e4e and ReStyle
    pivotal_steps: int
    pivotal_lr: float


@dataclass(frozen=True)
class FamilyConfig:
    """Settings of a family: a generator, and the flow networks that suit its images."""

    name: str  # selects the section of an edit's file, and the styles that fit
    # the name of published weights, a checkpoint, a run's result, or a module; None if Python passes one
    generator: str | Component | None
    size: int | None  # side of the images in px; None: the generator's own, or for MobileStyleGAN by the device
    # The flow of the losses. L_eps needs a differentiable one.
    flow: FlowConfig
    measuring_flow: FlowConfig | None  # the flow of the target and the metrics; None: the same as ``flow``
    second_flow: FlowConfig | None  # the flow of an optional second column of warping errors
    needs_gpu: bool = False  # a run without a GPU must say ``trainer=cpu``
    calibration: Calibration | None = None  # None: recipe=paper uses the paper's values
    inversion: InversionDefaults | None = None  # None: the paper's inversions use the paper's encoders and values
    recipes: dict[str, dict[str, Any]] = field(default_factory=dict)  # values that each recipe takes for this family

    def __post_init__(self) -> None:
        if not isinstance(self.generator, str):
            return
        if self.generator not in entries() and (result := Path(self.generator, RESULT_FILE)).expanduser().is_file():
            raise ConfigError("config", f"family.generator: {self.generator} is a run's folder", f"give {result}")
        if self.generator not in entries() and not Path(self.generator).expanduser().is_file():
            finding = f"family.generator: no file and no weights called {self.generator!r}"
            raise ConfigError("config", finding, near_names(self.generator, SIZES))
        if self.size not in (None, *SIZES.get(self.generator, [self.size])):
            known = ", ".join(map(str, SIZES[self.generator]))
            raise ConfigError("config", f"family.size = {self.size}", f"family={self.name} renders {known} px")

    @property
    def flows(self) -> list[FlowConfig]:
        """The flows that are set."""
        return [flow for flow in (self.flow, self.measuring_flow, self.second_flow) if flow is not None]

    def official_weights(self, encoder: str | None) -> list[str]:
        """Return the names of the required downloads, including the encoder if one is given."""
        names = [LPIPS, *(flow.weights for flow in self.flows), self.generator, ENCODERS.get(encoder or "")]
        return [name for name in names if isinstance(name, str) and name in entries()]
