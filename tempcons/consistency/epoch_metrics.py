"""Estimates of E_warp, LPIPS to the direct edit and sharpness during a phase, for logs and dashboards."""

import math

import pytorch_lightning as pl
import torch
from torch import Tensor

from tempcons.base.warp import downscale, visible_xu
from tempcons.consistency.edited_video import EditedVideo
from tempcons.consistency.metrics.ewarp import WarpError
from tempcons.consistency.metrics.quality import sharpness
from tempcons.consistency.pairs import neighbour_pairs
from tempcons.networks.phase_networks import PhaseNetworks

ESTIMATES = tuple(prefix + name for prefix in ("estimate/", "") for name in ("e_warp", "lpips", "sharpness"))
MEASURED_PAIRS = 2  # frame pairs measured after an epoch; the final table covers all pairs


class EpochMetrics(pl.Callback):
    """Renders a few frames after an epoch and logs the main metrics of the final table, at the flow's resolution.

    Args:
        edited: the direct edit; no pair across a cut is measured.
        codes: (T, ...) codes that the phase renders.
        networks: flow and perceptual networks.
        every: epochs between two measurements; 0 disables them.
    """

    def __init__(self, edited: EditedVideo, codes: Tensor, networks: PhaseNetworks, every: int) -> None:
        # Keep only the fields that are needed, because each device gets a copy of this callback.
        self.frames, self.scenes, self.codes, self.every = edited.frames, edited.scenes, codes, every
        self.perceptual, self.flow, self.size = networks.perceptual, networks.measuring_flow, networks.flow_size
        self.measured_step: int | None = None
        self.values: dict[str, Tensor] = {}

    def on_fit_start(self, trainer: pl.Trainer, pl_module: pl.LightningModule) -> None:
        if isinstance(self.flow, torch.nn.Module):
            self.flow.to(pl_module.device)

    def on_train_epoch_end(self, trainer: pl.Trainer, pl_module: pl.LightningModule) -> None:
        if self.every and (trainer.current_epoch + 1) % self.every == 0 and trainer.is_global_zero:
            pl_module.log_dict(values := self.current(pl_module), rank_zero_only=True)
            pl_module.log_dict({f"estimate/{name}": values[name] for name in values}, logger=False, rank_zero_only=True)

    @torch.no_grad()
    def current(self, pl_module: pl.LightningModule) -> dict[str, Tensor]:
        """Return :meth:`measure` for the current step, which is measured only once."""
        if self.measured_step != pl_module.global_step:
            self.values, self.measured_step = self.measure(pl_module), pl_module.global_step
        return self.values

    def measure(self, pl_module: pl.LightningModule) -> dict[str, Tensor]:
        """Render a few evenly spaced neighbour pairs with the current weights, and average their metrics."""
        errors, distances, sharpnesses, direct_sharpnesses = WarpError(), [], [], []
        pairs = neighbour_pairs(self.scenes)
        for pair in map(list, pairs[:: math.ceil(len(pairs) / MEASURED_PAIRS)]):
            images = pl_module.render_each(self.codes[pair]).clamp(-1, 1)  # type: ignore[operator]
            images = images.nan_to_num()  # if training has diverged, the end of the epoch reports that
            # Quantise to 8 bits, like the frames that the final table measures.
            images = downscale(images.add(1).mul(127.5).round().div(127.5).sub(1), self.size)
            direct = downscale(self.frames.images(pair).to(images), self.size)
            distances.append(self.perceptual(images, direct))
            sharpnesses.append(sharpness(images))
            direct_sharpnesses.append(sharpness(direct))
            forward, backward = self.flow.pair(images[:1], images[1:])
            errors.update(images[:1].cpu(), images[1:].cpu(), forward.cpu(), visible_xu(forward, backward).cpu())
        return {
            "e_warp": errors.compute().float(),
            "lpips": torch.cat(distances).mean(),
            "sharpness": torch.cat(sharpnesses).mean() / torch.cat(direct_sharpnesses).mean().clamp_min(1e-12),
        }
