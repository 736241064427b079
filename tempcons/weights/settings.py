"""The settings ``family``: which networks a run loads. They are validated before torch is imported."""

from dataclasses import dataclass
from typing import Literal

from tempcons.errors import ConfigError, check_number
from tempcons.weights.arrays import asset_path

LPIPS = "alexnet"
# The weights of the official encoders, by inversion method (Sections 4.1 and 4.2).
ENCODERS = {"e4e": "e4e-ffhq", "restyle_psp": "restyle-psp-ffhq", "restyle_e4e": "restyle-e4e-ffhq"}
SIZES = {"mobile": (256, 512, 1024), "ffhq": (1024,)}  # supported output resolutions in px


@dataclass(frozen=True)
class FlowConfig:
    """Settings of an optical flow estimator."""

    # OpenCV's "dis" or "farneback", which need no weights and have no gradient, or a RAFT
    kind: Literal["dis", "farneback", "raft_small", "raft_large"] = "dis"
    weights: str | None = None  # RAFT only: the name of a download or of a bundled asset
    size: int | None = None  # side in px at which training computes flow; None: half the generator's, at least 128
    updates: int = 12  # RAFT only: number of refinement iterations

    def __post_init__(self) -> None:
        check_number("family.flow.size", self.size, 1)
        check_number("family.flow.updates", self.updates, 1)
        if self.kind.startswith("raft") and self.weights is None:
            finding = f"family.flow.kind = {self.kind} without weights"
            raise ConfigError("config", finding, "set family.flow.weights")

    def official_weights(self) -> list[str]:
        """Return the names of the required downloads."""
        return [] if self.weights is None or asset_path(self.weights).is_file() else [self.weights]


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
class FamilyConfig:
    """Settings of a family. Both families use the W+ space and the face alignment of StyleGAN2-FFHQ."""

    name: Literal["mobile", "ffhq"]  # "mobile" runs on any machine; "ffhq" has the paper's networks
    generator: str  # name of the generator's weights
    size: int | None  # side of the images in px; None: 256 on a CPU, 512 on a GPU. "ffhq" has 1024.
    flow: FlowConfig  # for the losses; L_eps needs a differentiable one
    measuring_flow: FlowConfig | None  # for the target and the metrics; None: the same as ``flow``
    second_flow: FlowConfig | None  # for a second column of warping errors; optional
    calibration: Calibration | None = None  # None: recipe=paper uses the paper's values

    def __post_init__(self) -> None:
        if self.size not in (None, *SIZES[self.name]):
            known = ", ".join(map(str, SIZES[self.name]))
            raise ConfigError("config", f"family.size = {self.size}", f"family={self.name} renders {known} px")

    def official_weights(self, encoder: str | None) -> list[str]:
        """Return the names of the required downloads, including the encoder if one is given."""
        flows = (self.flow, self.measuring_flow, self.second_flow)
        names = [LPIPS, *(name for flow in flows if flow for name in flow.official_weights()), self.generator]
        return names + ([ENCODERS[encoder]] if encoder in ENCODERS else [])
