"""A model family: a generator with its encoder, flow networks and perceptual network."""

from collections.abc import Callable
from dataclasses import asdict, dataclass
from functools import partial
from typing import Any, Literal

import torch
from torch import Tensor, nn

from tempcons.errors import ConfigError, WeightsError, check_number
from tempcons.networks.face_encoder import FaceEncoder
from tempcons.networks.flow import DISFlow, FarnebackFlow, FlowNetwork
from tempcons.networks.generator import FaceGenerator
from tempcons.networks.mobile_stylegan import CHANNELS, MobileStyleGAN
from tempcons.networks.perceptual import FeatureDistance
from tempcons.networks.thumbnail import ThumbnailHead, Thumbnails
from tempcons.weights import registry
from tempcons.weights.assets import list_assets, load_asset
from tempcons.weights.load import load_encoder, load_generator, load_mobile_generator, load_raft, load_state_dict

LPIPS = "alexnet"
ENCODER = "encoder"  # the bundled encoder
ENCODER_ASSETS = ("directions", "glasses")  # assets that an inversion with the bundled encoder also reads
PROXY_GENERATOR = "mobilestylegan-ffhq"  # the generator that the low-resolution proxy was trained for
# The weights of the official encoders, by inversion method (Sections 4.1 and 4.2).
ENCODERS = {"e4e": "e4e-ffhq", "restyle_psp": "restyle-psp-ffhq", "restyle_e4e": "restyle-e4e-ffhq"}
ALPHA_INTERP = 30.0  # step length of the local regularisation (Eq. 7); the paper gives none, so this is PTI's
TRUNCATION = 0.5  # truncation of the codes sampled for that regularisation; also PTI's
SIZES = {"mobile": (256, 512, 1024), "ffhq": (1024,)}  # supported output resolutions in px
MIN_FLOW_SIZE = 128  # px
CPU_SIZE, GPU_SIZE = 256, 512  # default resolutions in px

Records = list[dict[str, str]]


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
        return [] if self.weights is None or self.weights in list_assets() else [self.weights]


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


@dataclass(frozen=True)
class Family:
    """The loaded networks of a family, frozen and in evaluation mode. Stages tune copies of them."""

    name: str
    generator: FaceGenerator
    # aligned images (B, 3, S, S) in [-1, 1] to codes (B, L, D); None if the inversion needs none
    encoder: nn.Module | None
    thumbnail_head: ThumbnailHead | None  # head of the low-resolution proxy, if this generator has one
    # samples the codes W_z of Eq. 7: (n, random generator) to (n, L, D)
    sample_codes: Callable[[int, torch.Generator], Tensor]
    mean_code: Tensor  # (L, D)
    alpha_interp: float  # step length of the local regularisation, in this family's code units
    perceptual: FeatureDistance
    flow: FlowNetwork  # for the losses; ``flow_size`` is the side in px at which training computes it
    flow_size: int
    measuring_flow: FlowNetwork  # for the target and the metrics
    second_flow: FlowNetwork | None  # for a second column of warping errors; optional
    device: torch.device  # the device that stages compute on
    records: list[dict[str, str]]  # name, sha256 and licence of every weight file used
    keys: dict[str, Any]  # the contribution of each network to cache keys

    @property
    def size(self) -> int:
        """Side of the generator's images in px."""
        return self.generator.size

    def thumbnails(self, generator: FaceGenerator) -> Thumbnails | None:
        """Return the low-resolution proxy of a generator, including its learned noise, or None if it has none."""
        if self.thumbnail_head is None or not isinstance(generator, MobileStyleGAN):
            return None
        return Thumbnails(generator, self.thumbnail_head)

    def cache_key(self, *parts: str) -> dict[str, Any]:
        """Return the entries of :attr:`keys` that a stage depends on."""
        return {part: self.keys[part] for part in parts}

    def to_device(self) -> None:
        """Move the networks to the device. Lightning leaves them on the CPU after a fit."""
        for network in (self.generator, self.flow, self.measuring_flow, self.second_flow, self.perceptual):
            if isinstance(network, nn.Module):
                network.to(self.device)


def load_family(config: FamilyConfig, device: torch.device, encoder: str | None = None) -> Family:
    """Load all networks of a family, including the encoder if one is given.

    Raises:
        WeightsError: weights are missing, damaged or incompatible with each other.
    """
    paths = registry.require(config.official_weights(encoder))
    downloads = [registry.record(name) for name in paths]
    size = config.size or (CPU_SIZE if device.type == "cpu" else GPU_SIZE)
    if config.name == "mobile":
        loaded = load_mobile_generator(paths[config.generator], size)
    else:
        loaded = load_generator(paths[config.generator], config.size)
    generator, mean = loaded.generator.requires_grad_(False), loaded.latent_avg
    if mean is None:
        raise WeightsError("family", f"{config.generator} has no mean code", "set family.generator to one that has")
    encoder_network: nn.Module | None = None
    has_proxy = config.generator == PROXY_GENERATOR and generator.channels == CHANNELS
    head, head_files = load_thumbnail_head() if has_proxy else (None, [])
    files = [*loaded.files, *head_files, load_asset("attributes").record]
    if encoder == ENCODER:
        encoder_network, encoder_files = load_own_encoder()
        files += encoder_files + [load_asset(name).record for name in ENCODER_ASSETS]
    elif encoder is not None:
        encoder_network = load_encoder(paths[ENCODERS[encoder]], 2 ** (generator.n_latent // 2 + 1))
    flow, flow_files = load_flow(config.flow)
    measuring, measuring_files = load_flow(config.measuring_flow) if config.measuring_flow else (flow, [])
    second_flow, second_files = load_flow(config.second_flow) if config.second_flow else (None, [])
    # Exclude the flow networks, so that changing one doesn't invalidate the inversion.
    rendering_files = [record for record in downloads if record["name"] in {config.generator, *ENCODERS.values()}]
    return Family(
        name=config.name,
        generator=generator,
        encoder=encoder_network,
        thumbnail_head=head,
        sample_codes=partial(generator.sample_codes, truncation=TRUNCATION, mean=mean),
        mean_code=mean.expand(generator.n_latent, -1).clone(),
        alpha_interp=ALPHA_INTERP,
        perceptual=load_lpips(),
        flow=flow,
        flow_size=config.flow.size or min(generator.size, max(MIN_FLOW_SIZE, generator.size // 2)),
        measuring_flow=measuring,
        second_flow=second_flow,
        device=device,
        records=[*files, *flow_files, *measuring_files, *second_files, *downloads],
        keys={
            "networks": [generator.size, *file_hashes([*files, *rendering_files])],
            "generator": file_hashes([record for record in downloads if record["name"] == config.generator]),
            "perceptual": LPIPS,
            "flow": [asdict(config.flow), file_hashes(flow_files)],
            "measuring_flow": [asdict(config.measuring_flow or config.flow), file_hashes(measuring_files)],
            "second_flow": config.second_flow and [asdict(config.second_flow), file_hashes(second_files)],
        },
    )


def file_hashes(records: Records) -> list[str]:
    """Return the SHA-256 of each file."""
    return [record["sha256"] for record in records]


def load_own_encoder() -> tuple[FaceEncoder, Records]:
    """Load the bundled encoder, and return it with its manifest record."""
    file = load_asset(ENCODER, "encoder")
    network = FaceEncoder(**file.config)
    network.load_state_dict(file.tensors)
    return network.requires_grad_(False).eval(), [file.record]


def load_thumbnail_head() -> tuple[ThumbnailHead, Records]:
    """Load the bundled head of the low-resolution proxy, and return it with its manifest record."""
    file, network = load_asset("thumbnail", "thumbnail"), ThumbnailHead()
    network.load_state_dict(file.tensors)
    return network.requires_grad_(False).eval(), [file.record]


def load_lpips() -> FeatureDistance:
    """Load LPIPS with the weights that ``make setup`` fetches.

    Raises:
        WeightsError: the weights are missing or damaged.
    """
    path = registry.require([LPIPS])[LPIPS]
    registry.verify(registry.entry(LPIPS), path)
    return FeatureDistance(load_state_dict(path))


def load_flow(config: FlowConfig) -> tuple[FlowNetwork, Records]:
    """Load a flow estimator, and return it with the manifest record of its weights if they are bundled."""
    if config.kind == "dis":
        return DISFlow(), []
    if config.kind == "farneback":
        return FarnebackFlow(), []
    from torchvision.models.optical_flow import raft_small  # slow to import

    from tempcons.networks.raft import RaftFlow, SmallImageRaftFlow

    if downloads := registry.require(config.official_weights()):
        [path] = downloads.values()
        return RaftFlow(load_raft(path), config.updates, config.kind.replace("_", "-")), []
    file = load_asset(str(config.weights), "flow")
    network = raft_small(weights=None)
    network.load_state_dict(file.tensors)
    return SmallImageRaftFlow(network, config.updates, "raft-small-own"), [file.record]
