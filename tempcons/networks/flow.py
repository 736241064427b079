"""Optical flow: the interface of all networks, and OpenCV's estimators, which need no weights.

Flow F_{a->b} is (B, 2, H, W) in pixels, x first, on a's grid (see :mod:`tempcons.warp`). Metrics that depend
on flow are reported with the network's ``name``: another preset of DIS alone changes the warping error by a
factor of two.
"""

from abc import ABC, abstractmethod
from concurrent.futures import ThreadPoolExecutor
from typing import Protocol

import cv2
import numpy as np
import torch
from torch import Tensor

from tempcons.errors import check_images
from tempcons.frames import to_frames
from tempcons.runtime.streams import opencv_in_one_thread


class FlowNetwork(Protocol):
    """Estimates flow both ways between two batches of images."""

    name: str

    def pair(self, a: Tensor, b: Tensor) -> tuple[Tensor, Tensor]:
        """(F_{a->b}, F_{b->a}) of images (B, 3, H, W) in [-1, 1]."""
        ...


class OpenCVFlow(ABC):
    """Flow of gray images, one pair at a time; no gradient."""

    @abstractmethod
    def estimate(self, a: np.ndarray, b: np.ndarray) -> np.ndarray:
        """Flow (H, W, 2) of two gray uint8 images (H, W)."""

    def pair(self, a: Tensor, b: Tensor) -> tuple[Tensor, Tensor]:
        """(F_{a->b}, F_{b->a}) of images (B, 3, H, W) in [-1, 1]."""
        check_images(a, "images")
        here, there = ([cv2.cvtColor(frame, cv2.COLOR_RGB2GRAY) for frame in to_frames(images)] for images in (a, b))
        with ThreadPoolExecutor(2) as both_ways:
            flows = np.stack(list(both_ways.map(self.estimate, here + there, there + here)))
        forward, backward = torch.from_numpy(flows).permute(0, 3, 1, 2).contiguous().to(a).chunk(2)
        return forward, backward


class DISFlow(OpenCVFlow):
    """Dense inverse search (Kroeger et al. 2016) on images enlarged ``upscale`` times; 2 helps at 128 px."""

    def __init__(self, upscale: int = 2) -> None:
        self.upscale, self.name = upscale, f"dis-medium-x{upscale}"

    def estimate(self, a: np.ndarray, b: np.ndarray) -> np.ndarray:
        height, width = a.shape
        large = (width * self.upscale, height * self.upscale)
        network = cv2.DISOpticalFlow.create(cv2.DISOPTICAL_FLOW_PRESET_MEDIUM)
        with opencv_in_one_thread():  # it cuts the image into one stripe per thread, which the result would depend on
            flow = network.calc(cv2.resize(a, large), cv2.resize(b, large), None)  # type: ignore[call-overload]
        return cv2.resize(flow, (width, height), interpolation=cv2.INTER_AREA) / self.upscale


class FarnebackFlow(OpenCVFlow):
    """Polynomial expansion (Farneback 2003), which makes other errors than DIS, to cross-check metrics."""

    name = "farneback-w15-x1"

    def estimate(self, a: np.ndarray, b: np.ndarray) -> np.ndarray:
        flow = np.empty((*a.shape, 2), np.float32)
        return cv2.calcOpticalFlowFarneback(
            a, b, flow, pyr_scale=0.5, levels=4, winsize=15, iterations=3, poly_n=5, poly_sigma=1.1, flags=0
        )
