"""Large matrix products, which take half of a run's time on a CPU."""

import torch
import torch.nn.functional as F
from torch import Tensor

MIN_ROWS = 256  # for a matrix with fewer rows, oneDNN spends its gain on rearranging the weights
HAS_ONEDNN_AND_MKL = torch.backends.mkldnn.is_available() and torch.backends.mkl.is_available()


def linear(x: Tensor, weight: Tensor, bias: Tensor | None = None) -> Tensor:
    """Compute ``F.linear`` of rows (N, C), weights (C', C) and a bias (C',).

    Large products on a CPU run as oneDNN's 1x1 convolution. In float32, that takes a fifth less time than MKL on AMD
    processors, and ``F.conv2d`` would choose MKL too when it has one thread. In bfloat16 it saves a third, because
    ``F.linear`` writes the bias to all rows first.
    """
    if not (HAS_ONEDNN_AND_MKL and x.is_cpu and len(x) >= MIN_ROWS):
        return F.linear(x, weight, bias)
    image = x.contiguous()[None, None].permute(0, 3, 1, 2)
    kernel = weight[..., None, None]
    if x.dtype != torch.float32:  # oneDNN has these types only on some processors, which this function knows
        return F.conv2d(image, kernel, bias)[0, :, 0].T
    return torch.mkldnn_convolution(image, kernel, bias, (0, 0), (1, 1), (1, 1), 1)[0, :, 0].T
