"""Optical flow: the interface of all networks, and OpenCV's estimators, which need no weights.

Flow F_{a->b} is (B, 2, H, W) in pixels, x first, on a's grid (see :mod:`tempcons.base.warp`). Metrics that depend
on flow are reported with the network's ``name``: another preset of DIS alone changes the warping error by a
factor of two.
"""

from abc import ABC, abstractmethod
from concurrent.futures import ThreadPoolExecutor

import cv2
import numpy as np
import torch
from torch import Tensor

from tempcons.base.arrays import dis_flow, luma
from tempcons.base.frames import to_frames
from tempcons.base.runtime.streams import opencv_in_one_thread
from tempcons.errors import check_images


class FlowNetwork(ABC):
    """Estimates forward and backward flow between two batches of images. One with weights is an ``nn.Module`` too.

    L_eps has a gradient only if the flow has one.

    Example:
        >>> import tempcons, torch
        >>> class NoMotion(tempcons.FlowNetwork):
        ...     def pair(self, a, b):
        ...         return torch.zeros_like(a[:, :2]), torch.zeros_like(b[:, :2])
        >>> tempcons.WarpError(flow=NoMotion())(torch.zeros(2, 3, 32, 32))
        tensor(0.)
    """

    name: str  # the network's name in reports, by default that of its class

    def __init_subclass__(cls, **options: object) -> None:
        super().__init_subclass__(**options)
        cls.name = vars(cls).get("name", cls.__name__)

    @abstractmethod
    def pair(self, a: Tensor, b: Tensor) -> tuple[Tensor, Tensor]:
        """Return (F_{a->b}, F_{b->a}) for images (B, 3, H, W) in [-1, 1]."""


class OpenCVFlow(FlowNetwork):
    """Base class of OpenCV's estimators, which take one grayscale pair at a time and are not differentiable."""

    @abstractmethod
    def estimate(self, a: np.ndarray, b: np.ndarray) -> np.ndarray:
        """Estimate flow (H, W, 2) between two grayscale uint8 images (H, W)."""

    def pair(self, a: Tensor, b: Tensor) -> tuple[Tensor, Tensor]:
        """Return (F_{a->b}, F_{b->a}) for images (B, 3, H, W) in [-1, 1]."""
        check_images(a, "images")
        gray_a = [luma(frame) for frame in to_frames(a)]
        gray_b = [luma(frame) for frame in to_frames(b)]
        with ThreadPoolExecutor(2) as pool:
            flows = np.stack(list(pool.map(self.estimate, gray_a + gray_b, gray_b + gray_a)))
        forward, backward = torch.from_numpy(flows).permute(0, 3, 1, 2).contiguous().to(a).chunk(2)
        return forward, backward


class DISFlow(OpenCVFlow):
    """Dense inverse search (Kroeger et al. 2016) on images enlarged ``upscale`` times; 2 helps at 128 px.

    Example:
        >>> import tempcons, torch
        >>> a = torch.rand(1, 3, 64, 64)
        >>> forward, backward = tempcons.DISFlow().pair(a, a.roll(2, dims=3))
        >>> round(forward[0, 0].median().item())  # px to the right
        2
    """

    def __init__(self, upscale: int = 2) -> None:
        self.upscale = upscale
        self.name = f"dis-medium-x{upscale}"

    def estimate(self, a: np.ndarray, b: np.ndarray) -> np.ndarray:
        height, width = a.shape
        upscaled_size = (width * self.upscale, height * self.upscale)
        with opencv_in_one_thread():  # DIS splits the image into one stripe per thread, which changes the result
            flow = dis_flow(cv2.resize(a, upscaled_size), cv2.resize(b, upscaled_size))
        return cv2.resize(flow, (width, height), interpolation=cv2.INTER_AREA) / self.upscale


class FarnebackFlow(OpenCVFlow):
    """Polynomial expansion (Farneback 2003); its errors differ from those of DIS, so it can cross-check metrics.

    Example:
        >>> import tempcons, torch
        >>> a = torch.rand(1, 3, 64, 64)
        >>> forward, backward = tempcons.FarnebackFlow().pair(a, a.roll(2, dims=3))
        >>> round(forward[0, 0].median().item())  # px to the right
        2
    """

    name = "farneback-w15-x1"

    def estimate(self, a: np.ndarray, b: np.ndarray) -> np.ndarray:
        flow = np.empty((*a.shape, 2), np.float32)
        return cv2.calcOpticalFlowFarneback(
            a, b, flow, pyr_scale=0.5, levels=4, winsize=15, iterations=3, poly_n=5, poly_sigma=1.1, flags=0
        )


def move_networks(device: torch.device | str, *networks: object) -> None:
    """Move those of the networks that have weights to a device. OpenCV's flows and plain functions have none."""
    for network in networks:
        if isinstance(network, torch.nn.Module):
            network.to(device)
