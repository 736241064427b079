"""A model family: a generator with its encoder, flow networks and perceptual network."""

from collections.abc import Callable
from dataclasses import asdict, dataclass
from functools import partial
from typing import Any

import torch
from torch import Tensor, nn

from tempcons.errors import WeightsError
from tempcons.networks.face_encoder import FaceEncoder
from tempcons.networks.flow import DISFlow, FarnebackFlow, FlowNetwork
from tempcons.networks.generator import FaceGenerator
from tempcons.networks.mobile_stylegan import CHANNELS, MobileStyleGAN
from tempcons.networks.perceptual import FeatureDistance
from tempcons.networks.thumbnail import ThumbnailHead, Thumbnails
from tempcons.weights import registry
from tempcons.weights.assets import load_asset
from tempcons.weights.load import load_encoder, load_generator, load_mobile_generator, load_raft, load_state_dict
from tempcons.weights.settings import ENCODERS, LPIPS, FamilyConfig, FlowConfig

ENCODER = "encoder"  # the bundled encoder
ENCODER_ASSETS = ("directions", "glasses")  # assets that an inversion with the bundled encoder also reads
PROXY_GENERATOR = "mobilestylegan-ffhq"  # the generator that the low-resolution proxy was trained for
ALPHA_INTERP = 30.0  # step length of the local regularisation (Eq. 7); the paper gives none, so this is PTI's
TRUNCATION = 0.5  # truncation of the codes sampled for that regularisation; also PTI's
MIN_FLOW_SIZE = 128  # px
CPU_SIZE, GPU_SIZE = 256, 512  # default resolutions in px

Records = list[dict[str, str]]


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
