"""Optical flow and masks of a rendered frame pair (Xu 2022, Section 3.2)."""

from dataclasses import dataclass
from functools import cached_property

import pytorch_lightning as pl
import torch
from torch import Tensor

from tempcons.base.warp import downscale, round_trip_error, warp
from tempcons.consistency.losses import difference_mask, fuse_masks, visibility_mask
from tempcons.consistency.settings import Recipe
from tempcons.networks.flow import FlowNetwork, move_networks
from tempcons.networks.perceptual import FeatureDistance, Features


class RenderedPair:
    """The images of B pairs in the current step. Values that several losses need are computed once.

    Args:
        images: (2B, 3, H, W) in [-1, 1], the B anchors first.
        size: resolution in px at which flow is computed.
        lpips: perceptual network.
        lambda_l1: the weight of the mean absolute difference within the distances.
    """

    def __init__(self, images: Tensor, size: int, lpips: FeatureDistance, lambda_l1: float = 1.0) -> None:
        self.images = images.clamp(-1, 1)
        self.size = size
        self.lpips = lpips
        self.lambda_l1 = lambda_l1

    @cached_property
    def features(self) -> Features:
        """LPIPS features of the images."""
        return self.lpips.features(self.images)

    @cached_property
    def small(self) -> Tensor:
        """The images at the flow's resolution."""
        return downscale(self.images, self.size)

    @cached_property
    def small_features(self) -> Features:
        """LPIPS features of ``small``."""
        return self.features if self.small is self.images else self.lpips.features(self.small)

    def distance(self, others: Tensor) -> Tensor:
        """Return the (2B,) perceptual distances to other images: LPIPS plus the mean absolute difference."""
        perceptual = self.lpips.distance_of_features(self.features, self.lpips.features(others))
        return perceptual + self.lambda_l1 * colour_difference(self.images, others).mean((1, 2, 3))

    def distance_map(self, others: Tensor) -> Tensor:
        """Return the (2B, 1, H, W) per-pixel perceptual distance to images at full or at the flow's resolution."""
        is_full_size = others.shape == self.images.shape
        images = self.images if is_full_size else self.small
        features = self.features if is_full_size else self.small_features
        perceptual = self.lpips.map_of_features(features, self.lpips.features(others), others.shape[-2:])
        return perceptual + self.lambda_l1 * colour_difference(images, others)


@dataclass(frozen=True)
class PairFlow:
    """Flow and masks of B pairs at the flow's resolution S, each on its own frame's pixel grid, anchors first."""

    flow: Tensor  # (2B, 2, S, S) px, to the other frame of the pair
    error: Tensor  # (2B, 1, S, S) round-trip error in px
    visible: Tensor  # (2B, 1, S, S) M^vis, 0 where the flow leaves the image
    mask: Tensor  # (2B, 1, S, S) fused mask M, 0 where the flow leaves the image
    warped: Tensor  # (2B, 3, S, S) the other frame of the pair, warped onto this one
    input_distance: Tensor | None  # (2B, 1, H, W) per-pixel distance to the aligned input; None out-of-domain
    difference: Tensor | None  # (2B, 1, H, W) M^PD; None out-of-domain


class FlowMaskCallback(pl.Callback):
    """Computes flow and masks of rendered pairs inside the training graph.

    A phase takes it as its argument ``flow_masks``. To use another one, give that to your own Trainer. With a
    differentiable flow network, gradients pass through the flow and the warp into the images. The warps and grids are
    kornia's (:mod:`tempcons.base.warp`).

    Args:
        flow: flow network.
        size: resolution in px at which flow is computed; images are downscaled to it by area averaging.
        recipe: provides k of the visibility mask, and the other settings of the masks.

    Example:
        >>> import pytorch_lightning as pl, tempcons, torch
        >>> generator = torch.nn.Sequential(torch.nn.ConvTranspose2d(4, 3, 8, stride=8), torch.nn.Tanh())
        >>> codes = torch.randn(1, 4, 8, 8) + 0.1 * torch.randn(4, 4, 8, 8)
        >>> phases = tempcons.prepare_phases(generator, codes)
        >>> callback = tempcons.FlowMaskCallback(tempcons.DISFlow(), size=64, recipe=phases.recipe)
        >>> pl.Trainer(devices=1, callbacks=[callback]).fit(phases.latent_phase(), phases.pairs())  # doctest: +SKIP
    """

    def __init__(self, flow: FlowNetwork, size: int, recipe: Recipe) -> None:
        self.flow = flow
        self.size = size
        self.recipe = recipe

    def setup(self, trainer: pl.Trainer, pl_module: pl.LightningModule, stage: str) -> None:
        pl_module.flow_masks = self  # type: ignore[assignment]

    def on_fit_start(self, trainer: pl.Trainer, pl_module: pl.LightningModule) -> None:
        move_networks(pl_module.device, self.flow)

    def __call__(self, pair: RenderedPair, inputs: Tensor | None, unoccluded: Tensor | None = None) -> PairFlow:
        """Compute the flow and masks of rendered pairs.

        Args:
            pair: rendered images.
            inputs: (2B, 3, H, W) their aligned input frames; None out-of-domain, where M^PD is undefined.
            unoccluded: (2B, 1, H, W) a mask that is 0 at parts that open or close, which count as occluded if the
                recipe has ``mask_parts``.
        """
        anchor, frame = pair.small.chunk(2)
        forward, backward = self.flow.pair(anchor, frame)
        flow = torch.cat([forward, backward])
        reverse_flow = torch.cat([backward, forward])
        error = round_trip_error(flow, reverse_flow)
        warped, in_bounds = warp(torch.cat([frame, anchor]), flow)
        input_distance = difference = small_difference = None
        if inputs is not None:
            input_distance = pair.distance_map(inputs)
            difference = self._maybe_detach(difference_mask(input_distance))
            small_difference = downscale(difference, pair.size)
        visible = self._maybe_detach(visibility_mask(error, self.recipe.visibility))
        if unoccluded is not None and self.recipe.mask_parts:
            unoccluded = downscale(unoccluded, pair.size)
            # LPIPS has a wide receptive field, so a mask alone would still pull a closed eye towards the open one.
            visible = visible * unoccluded
            warped = unoccluded * warped + (1 - unoccluded) * pair.small
        mask = fuse_masks(visible, small_difference) * in_bounds
        return PairFlow(flow, error, visible * in_bounds, mask, warped, input_distance, difference)

    def _maybe_detach(self, mask: Tensor) -> Tensor:
        return mask.detach() if self.recipe.detach_masks else mask


def colour_difference(x: Tensor, y: Tensor) -> Tensor:
    """Return the (B, 1, H, W) absolute difference of two images, averaged over channels."""
    return (x - y).abs().mean(dim=1, keepdim=True)
