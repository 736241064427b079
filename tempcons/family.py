"""A model family: generator, encoder, flow and perceptual network that belong together."""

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
ENCODER = "encoder"  # comes with the package
WITH_ENCODER = ("directions", "glasses")  # read by an inversion that starts from it
IMITATED = "mobilestylegan-ffhq"  # by the thumbnail head
# Weights of the official encoders by inversion (Sections 4.1 and 4.2).
ENCODERS = {"e4e": "e4e-ffhq", "restyle_psp": "restyle-psp-ffhq", "restyle_e4e": "restyle-e4e-ffhq"}
ALPHA_INTERP = 30.0  # distance of the local regularisation (Eq. 7); not given, so PTI's
TRUNCATION = 0.5  # of the codes that the mapping network samples for it; PTI's too
SIZES = {"mobile": (256, 512, 1024), "ffhq": (1024,)}  # px, that the generators are used at
SMALLEST_FLOW = 128  # px
CPU_SIZE, GPU_SIZE = 256, 512  # px, where no size is asked for

Records = list[dict[str, str]]


@dataclass(frozen=True)
class FlowConfig:
    """An optical flow network."""

    # OpenCV's "dis" or "farneback", which need no weights and have no gradient, or a RAFT
    kind: Literal["dis", "farneback", "raft_small", "raft_large"] = "dis"
    weights: str | None = None  # of a RAFT: name of a download, or of a file that comes with the package
    size: int | None = None  # side in px at which training computes flow; None: half the generator's, at least 128
    updates: int = 12  # of a RAFT

    def __post_init__(self) -> None:
        check_number("family.flow.size", self.size, 1)
        check_number("family.flow.updates", self.updates, 1)
        if self.kind.startswith("raft") and self.weights is None:
            found = f"family.flow.kind = {self.kind} without weights"
            raise ConfigError("config", found, "name them: family.flow.weights")

    def official_weights(self) -> list[str]:
        """Names of the downloads it needs."""
        return [] if self.weights is None or self.weights in list_assets() else [self.weights]


@dataclass(frozen=True)
class Calibration:
    """Values that conf/recipe/paper.yaml takes in place of the paper's, which were chosen for StyleGAN2 at 1024 px.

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
    """Settings of a family. Both families read the codes of StyleGAN2-FFHQ, and have its crop."""

    name: Literal["mobile", "ffhq"]  # "mobile" draws on any machine, "ffhq" are the paper's networks
    generator: str  # name of the generator's weights
    size: int | None  # side of the images in px; None: 256 on a CPU, 512 on a GPU. "ffhq" has 1024.
    flow: FlowConfig  # of the losses, L_eps among them, which needs a flow with a gradient
    measuring_flow: FlowConfig | None  # of the target and the tables; None: the same
    second_flow: FlowConfig | None  # for a second column of warping errors; None for none
    calibration: Calibration | None = None  # None: the paper's recipe has the paper's values

    def __post_init__(self) -> None:
        if self.size not in (None, *SIZES[self.name]):
            known = ", ".join(map(str, SIZES[self.name]))
            raise ConfigError("config", f"family.size = {self.size}", f"family={self.name} draws {known} px")

    def official_weights(self, encoder: str | None) -> list[str]:
        """Names of the downloads it needs, with an inversion's encoder or without."""
        flows = (self.flow, self.measuring_flow, self.second_flow)
        names = [LPIPS, *(name for flow in flows if flow for name in flow.official_weights()), self.generator]
        return names + ([ENCODERS[encoder]] if encoder in ENCODERS else [])


@dataclass(frozen=True)
class Family:
    """Loaded networks of a family, in evaluation mode and frozen; steps copy what they tune."""

    name: str
    generator: FaceGenerator
    # aligned images (B, 3, S, S) in [-1, 1] to codes (B, L, D); None if the inversion needs none
    encoder: nn.Module | None
    thumbnail_head: ThumbnailHead | None  # None: there is none for this generator
    # plausible codes W_z (Eq. 7): (n, random source) to (n, L, D).
    sample_codes: Callable[[int, torch.Generator], Tensor]
    mean_code: Tensor  # (L, D)
    alpha_interp: float  # distance of the local regularisation, in this family's code units
    perceptual: FeatureDistance
    flow: FlowNetwork  # of the losses; ``flow_size`` is the side in px at which training computes it
    flow_size: int
    measuring_flow: FlowNetwork  # of the target and the tables
    second_flow: FlowNetwork | None  # for a second column of warping errors; None for none
    device: torch.device  # where steps compute
    records: list[dict[str, str]]  # name, sha256 and licence of every weight file used
    keys: dict[str, Any]  # what results depend on, by part

    @property
    def size(self) -> int:
        """Side of the generator's images in px."""
        return self.generator.size

    def thumbnails(self, generator: FaceGenerator) -> Thumbnails | None:
        """A quick stand-in for the family's generator, with any learned noise; None where there is none."""
        if self.thumbnail_head is None or not isinstance(generator, MobileStyleGAN):
            return None
        return Thumbnails(generator, self.thumbnail_head)

    def cache_key(self, *parts: str) -> dict[str, Any]:
        """What a step depends on: of those in :attr:`keys`."""
        return {part: self.keys[part] for part in parts}

    def to_device(self) -> None:
        """Bring generator, flow and perceptual networks to the device; a fit leaves them on the CPU."""
        for network in (self.generator, self.flow, self.measuring_flow, self.second_flow, self.perceptual):
            if isinstance(network, nn.Module):
                network.to(self.device)


def load_family(config: FamilyConfig, device: torch.device, encoder: str | None = None) -> Family:
    """Load all networks of a family, with an inversion's encoder or without.

    Raises:
        WeightsError: weights missing, damaged, or of networks that don't fit together.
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
    inversion: nn.Module | None = None
    is_imitated = config.generator == IMITATED and generator.channels == CHANNELS
    head, head_files = load_thumbnail_head() if is_imitated else (None, [])
    files = [*loaded.files, *head_files, load_asset("attributes").record]
    if encoder == ENCODER:
        inversion, own = load_own_encoder()
        files += own + [load_asset(name).record for name in WITH_ENCODER]
    elif encoder is not None:
        inversion = load_encoder(paths[ENCODERS[encoder]], 2 ** (generator.n_latent // 2 + 1))
    flow, flow_files = load_flow(config.flow)
    measuring, measuring_files = load_flow(config.measuring_flow) if config.measuring_flow else (flow, [])
    second_flow, second_files = load_flow(config.second_flow) if config.second_flow else (None, [])
    # Another flow network changes no inversion.
    drawing = [record for record in downloads if record["name"] in {config.generator, *ENCODERS.values()}]
    return Family(
        name=config.name,
        generator=generator,
        encoder=inversion,
        thumbnail_head=head,
        sample_codes=partial(generator.sample_codes, truncation=TRUNCATION, mean=mean),
        mean_code=mean.expand(generator.n_latent, -1).clone(),
        alpha_interp=ALPHA_INTERP,
        perceptual=load_lpips(),
        flow=flow,
        flow_size=config.flow.size or min(generator.size, max(SMALLEST_FLOW, generator.size // 2)),
        measuring_flow=measuring,
        second_flow=second_flow,
        device=device,
        records=[*files, *flow_files, *measuring_files, *second_files, *downloads],
        keys={
            "networks": [generator.size, *file_hashes([*files, *drawing])],
            "generator": file_hashes([record for record in downloads if record["name"] == config.generator]),
            "perceptual": LPIPS,
            "flow": [asdict(config.flow), file_hashes(flow_files)],
            "measuring_flow": [asdict(config.measuring_flow or config.flow), file_hashes(measuring_files)],
            "second_flow": config.second_flow and [asdict(config.second_flow), file_hashes(second_files)],
        },
    )


def file_hashes(records: Records) -> list[str]:
    """SHA-256 of the files."""
    return [record["sha256"] for record in records]


def load_own_encoder() -> tuple[FaceEncoder, Records]:
    """The encoder that comes with the package, and the record of its file."""
    file = load_asset(ENCODER, "encoder")
    network = FaceEncoder(**file.config)
    network.load_state_dict(file.tensors)
    return network.requires_grad_(False).eval(), [file.record]


def load_thumbnail_head() -> tuple[ThumbnailHead, Records]:
    """The thumbnail head that comes with the package, and the record of its file."""
    file, network = load_asset("thumbnail", "thumbnail"), ThumbnailHead()
    network.load_state_dict(file.tensors)
    return network.requires_grad_(False).eval(), [file.record]


def load_lpips() -> FeatureDistance:
    """LPIPS, with the weights that ``make setup`` fetches.

    Raises:
        WeightsError: they are missing or damaged.
    """
    path = registry.require([LPIPS])[LPIPS]
    registry.verify(registry.entry(LPIPS), path)
    return FeatureDistance(load_state_dict(path))


def load_flow(config: FlowConfig) -> tuple[FlowNetwork, Records]:
    """A flow network, and the record of its file if it comes with the package."""
    if config.kind == "dis":
        return DISFlow(), []
    if config.kind == "farneback":
        return FarnebackFlow(), []
    from torchvision.models.optical_flow import raft_small  # takes seconds to load

    from tempcons.networks.raft import RaftFlow, SmallImageRaftFlow

    if downloads := registry.require(config.official_weights()):
        [path] = downloads.values()
        return RaftFlow(load_raft(path), config.updates, config.kind.replace("_", "-")), []
    file = load_asset(str(config.weights), "flow")
    network = raft_small(weights=None)
    network.load_state_dict(file.tensors)
    return SmallImageRaftFlow(network, config.updates, "raft-small-own"), [file.record]
