"""Latent Transformer: an attribute edit as one linear layer for each row of W+.

Source: Yao et al., "A Latent Transformer for Disentangled Face Editing in Images and Videos", ICCV 2021.
"""

import torch
from torch import Tensor, nn

from tempcons.networks.generator import EqualLinear

# The authors edit the first 11 of 18 rows in their test and video code.
EDITED_ROWS = 11


class LatentTransformerNetwork(nn.Module):
    """Shifts one attribute of codes (B, L, D) by a coefficient."""

    def __init__(self, n_latent: int = 18, style_dim: int = 512) -> None:
        super().__init__()
        self.n_latent = n_latent
        self.style_dim = style_dim
        self.dense = nn.ModuleList(EqualLinear(style_dim, style_dim) for _ in range(n_latent))

    def forward(self, w: Tensor, coefficient: Tensor, rows: int | None = None) -> Tensor:
        """Return w_i + coefficient (A_i w_i + b_i) for each row i of codes (B, L, D), or only the first ``rows``.

        ``coefficient`` is (B,), one for each code.
        """
        change = torch.stack([layer(w[:, i]) for i, layer in enumerate(self.dense)], dim=1)
        if rows is not None:
            change[:, rows:] = 0
        return w + coefficient[:, None, None] * change
