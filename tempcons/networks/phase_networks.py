"""The frozen networks that the two phases need next to a generator."""

from dataclasses import dataclass

import torch

from tempcons.networks.flow import FlowNetwork, move_networks
from tempcons.networks.image_generator import ImageGenerator, Sampler
from tempcons.networks.mobile_stylegan import MobileStyleGAN
from tempcons.networks.perceptual import FeatureDistance
from tempcons.networks.thumbnail import ThumbnailHead, Thumbnails


@dataclass(frozen=True, kw_only=True)
class PhaseNetworks:
    """Flow and perceptual networks, and the distribution of the generator's codes."""

    sample_codes: Sampler  # samples the codes W_z of Eq. 7
    alpha_interp: float  # step length of the local regularisation, in the units of the codes
    perceptual: FeatureDistance
    flow: FlowNetwork  # the flow of the losses
    flow_size: int  # side in px at which training computes flow
    measuring_flow: FlowNetwork  # the flow of the metrics
    second_flow: FlowNetwork | None = None  # the flow of a second column of warping errors
    thumbnail_head: ThumbnailHead | None = None  # head of the low-resolution proxy, if the generator has one
    device: torch.device  # the device to compute on

    def has_proxy(self, generator: ImageGenerator) -> bool:
        """Return whether phase 1 can train on a generator's low-resolution proxy, which the flow must not exceed."""
        has_head = self.thumbnail_head is not None and isinstance(generator, MobileStyleGAN)
        return has_head and self.flow_size <= Thumbnails.size

    def thumbnails(self, generator: ImageGenerator) -> Thumbnails | None:
        """Return the low-resolution proxy of a generator, or None if it has none."""
        if self.thumbnail_head is None or not isinstance(generator, MobileStyleGAN):
            return None
        return Thumbnails(generator, self.thumbnail_head)

    @property
    def movable(self) -> list[object]:
        """The networks that stages expect on the device."""
        return [self.flow, self.measuring_flow, self.second_flow, self.perceptual]

    def to_device(self) -> None:
        """Move the networks to the device. Lightning leaves them on the CPU after a fit."""
        move_networks(self.device, *self.movable)

    def leave_device(self) -> None:
        """Move the networks to the CPU, and hand the GPU memory that PyTorch has cached to other processes."""
        move_networks("cpu", *self.movable)
        torch.cuda.empty_cache()
