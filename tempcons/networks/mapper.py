"""StyleCLIP's levels mapper: the residual f(W) of an edit, and the network of phase 1 (f_theta of Eq. 2).

Parameter names are those of the released checkpoints, which spell the coarse level ``course_mapping``.

Source: Patashnik et al., "StyleCLIP: Text-Driven Manipulation of StyleGAN Imagery", ICCV 2021, Section 5.
"""

from collections.abc import Collection
from typing import Literal

import torch
from torch import Tensor, nn

from tempcons.networks.generator import EqualLinear, PixelNorm

LEVELS = {"course_mapping": slice(0, 4), "medium_mapping": slice(4, 8), "fine_mapping": slice(8, None)}
LEVEL_KEYS = dict(zip(("coarse", "medium", "fine"), LEVELS, strict=True))  # by their names in settings
# Scale of the last layers' weights with init="zero"; exact zeros would pass no gradient to the layers below.
ZERO_SCALE = 1e-3


class LevelsMapper(nn.Module):
    """Maps codes (B, L, D) to residuals (B, L, D), which are zero in the rows of disabled levels.

    Args:
        style_dim: length D of a row.
        n_latent: number of leading rows that get a residual; levels without rows (fine, for L <= 8) have no parameters.
        levels: the enabled keys of ``LEVELS``, for rows 0-3, 4-7 and from 8.
        init: "random", or "zero" for residuals near zero.
    """

    def __init__(
        self,
        style_dim: int = 512,
        n_latent: int = 18,
        levels: Collection[str] = tuple(LEVELS),
        init: Literal["random", "zero"] = "random",
    ) -> None:
        super().__init__()
        self.style_dim = style_dim
        self.n_latent = n_latent
        self.levels = {
            name: slice(*rows.indices(n_latent))
            for name, rows in LEVELS.items()
            if name in levels and n_latent > rows.start
        }
        for name in self.levels:
            layers = [EqualLinear(style_dim, style_dim, lr_mul=0.01, activate=True) for _ in range(4)]
            layers[-1].weight.data *= ZERO_SCALE if init == "zero" else 1.0
            # Normalises (B, rows, D) over dimension 1, across the rows: the released mappers were trained so.
            self.add_module(name, nn.ModuleDict({"mapping": nn.Sequential(PixelNorm(), *layers)}))

    def forward(self, w: Tensor) -> Tensor:
        residual = torch.zeros_like(w)
        for name, rows in self.levels.items():
            residual[:, rows] = self.get_submodule(f"{name}.mapping")(w[:, rows])
        return residual
