"""LPIPS: how different two images look, from the features of a classification network.

Features have unit length over their channels. The distance of two images is the sum over layers k of the mean
over positions of sum_c w_kc (f_kc(x) - f_kc(y))^2, with weights w fitted to human judgements.

Source: Zhang et al., "The Unreasonable Effectiveness of Deep Features as a Perceptual Metric", CVPR 2018.
"""

from collections.abc import Mapping
from importlib.metadata import distribution
from pathlib import Path

import torch
import torch.nn.functional as F
from torch import Tensor, nn

from tempcons.base.constants import constant
from tempcons.errors import check_images, check_range, check_shape
from tempcons.networks.weights.pickles import read_pickle

Features = tuple[Tensor, ...]

# Layers of AlexNet whose outputs are compared.
LAYERS = (1, 4, 7, 9, 11)
# Mean and standard deviation of ImageNet's colours, for images in [-1, 1].
SHIFT, SCALE = (-0.030, -0.088, -0.188), (0.458, 0.448, 0.450)


class BlockConv(nn.Module):
    """A strided convolution, computed as a plain one on pixel-unshuffled images for a much faster gradient."""

    def __init__(self, conv: nn.Conv2d) -> None:
        super().__init__()
        self.kernel = conv.kernel_size[0]
        self.stride = conv.stride[0]
        self.padding = int(conv.padding[0])
        extra = -self.kernel % self.stride
        self.weight = nn.Parameter(F.pixel_unshuffle(F.pad(conv.weight, (0, extra, 0, extra)), self.stride))
        self.bias = conv.bias

    def forward(self, x: Tensor) -> Tensor:
        """Apply the equivalent of the original convolution to images (B, C, H, W)."""
        outputs = [(side + 2 * self.padding - self.kernel) // self.stride + 1 for side in x.shape[2:]]
        height, width = (self.stride * (count + self.weight.shape[-1] - 1) - self.padding for count in outputs)
        x = F.pad(x, (self.padding, width - x.shape[3], self.padding, height - x.shape[2]))
        blocks = F.pixel_unshuffle(x, self.stride).contiguous(memory_format=torch.channels_last)
        return F.conv2d(blocks, self.weight, self.bias)


class FeatureDistance(nn.Module):
    """LPIPS 0.1 with AlexNet, from torchvision's weights of its convolutions, frozen; gradients reach the images.

    The package ``lpips`` has the weights of the channels. Its network is not used: it can't keep the features
    of images that don't change, and its gradient is not finite where all features are zero.
    """

    name = "LPIPS (alex)"

    def __init__(self, alexnet: Mapping[str, Tensor]) -> None:
        super().__init__()
        from torchvision import models  # takes seconds to load

        with torch.device("meta"):
            self.trunk = models.alexnet(weights=None).features[: LAYERS[-1] + 1]
        state = {key: alexnet[f"features.{key}"].float() for key in self.trunk.state_dict()}
        self.trunk.load_state_dict(state, assign=True)
        self.trunk[0] = BlockConv(self.trunk[0])
        self.trunk.to(memory_format=torch.channels_last)
        # Read from the package's folder, as importing it takes seconds.
        file = distribution("lpips").locate_file("lpips/weights/v0.1/alex.pth")
        weights = read_pickle(Path(str(file)))
        # Square roots, as the features' differences are squared.
        scales = [weights[f"lin{layer}.model.1.weight"].sqrt() for layer in range(len(LAYERS))]
        self.channel_scales = nn.ParameterList(scales)
        self.eval().requires_grad_(False)

    def features(self, images: Tensor) -> Features:
        """Compute features (B, C_k, H_k, W_k) of images (B, 3, H, W) in [-1, 1]; cache those of fixed images.

        They are normalised to unit length, then scaled by the learned channel weights.
        """
        check_images(images, "images")
        shift, scale = constant((SHIFT, SCALE), images)[..., None, None]
        x = (images - shift) / scale
        taps = []
        for index, layer in enumerate(self.trunk):
            x = layer(x)
            if index in LAYERS:
                taps.append(x.to(images.dtype))
        inverse_norms = [(tap.square().sum(dim=1, keepdim=True) + 1e-10).rsqrt() for tap in taps]
        scales = self.channel_scales
        return tuple(
            tap * inverse_norm * scale for tap, inverse_norm, scale in zip(taps, inverse_norms, scales, strict=True)
        )

    def distance_of_features(self, x: Features, y: Features) -> Tensor:
        """Return the distances (B,) between images with features x and y."""
        return torch.stack([layer.mean(dim=(1, 2, 3)) for layer in _squared_distances(x, y)]).sum(0)

    def map_of_features(self, x: Features, y: Features, size: tuple[int, int] | torch.Size) -> Tensor:
        """Return a distance map (B, 1, H, W) of any ``size``: the sum of all layers, upsampled bilinearly."""
        sums: dict[torch.Size, Tensor] = {}
        for layer in _squared_distances(x, y):  # layers of the same size are upsampled together
            sums[layer.shape] = sums[layer.shape] + layer if layer.shape in sums else layer
        return torch.stack([F.interpolate(layer, size, mode="bilinear") for layer in sums.values()]).sum(0)

    def forward(self, x: Tensor, y: Tensor) -> Tensor:
        """Return the distances (B,) between images x and y, (B, 3, H, W).

        Raises:
            ValueError: images of different shapes, or outside [-1, 1].
        """
        check_shape(y, x.shape, "y")
        for images in (x, y):
            check_range(images, -1, 1, "images")
        return self.distance_of_features(self.features(x), self.features(y))


def _squared_distances(x: Features, y: Features) -> list[Tensor]:
    """Return the squared distances (B, 1, H_k, W_k) between the features at every position."""
    return [(a - b).square().sum(dim=1, keepdim=True) for a, b in zip(x, y, strict=True)]
