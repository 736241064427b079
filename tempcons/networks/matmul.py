"""Large matrix products, which take half of a run's time on a CPU."""

import torch
import torch.nn.functional as F
from torch import Tensor

MIN_ROWS = 256  # for a matrix with fewer rows, oneDNN spends its gain on rearranging the weights
HAS_ONEDNN_AND_MKL = torch.backends.mkldnn.is_available() and torch.backends.mkl.is_available()


def linear(x: Tensor, weight: Tensor, bias: Tensor | None = None) -> Tensor:
    """Compute ``F.linear`` of rows (N, C), weights (C', C) and a bias (C',).

    Where PyTorch would use MKL, this runs oneDNN's 1x1 convolution, which takes a fifth less time on AMD processors.
    ``F.conv2d`` would choose MKL too when it has one thread.
    """
    if not (HAS_ONEDNN_AND_MKL and x.is_cpu and x.dtype == torch.float32 and len(x) >= MIN_ROWS):
        return F.linear(x, weight, bias)
    image = x.contiguous()[None, None].permute(0, 3, 1, 2)
    return torch.mkldnn_convolution(image, weight[..., None, None], bias, (0, 0), (1, 1), (1, 1), 1)[0, :, 0].T
