"""Deep Video Prior: one small network fitted to one video, stopped before it learns the flicker."""

from pathlib import Path

import torch
from torch import Tensor, nn
from torch.utils.data import DataLoader

from tempcons.base.frames import Frames, write_frames
from tempcons.consistency.metrics.quality import Distance
from tempcons.networks.training.fit import fit
from tempcons.networks.training.module import PartialCheckpointModule
from tempcons.networks.training.settings import TrainerConfig
from tempcons.networks.video_prior import VideoPriorNet
from tempcons.run.baselines.interface import PriorSettings

BATCH = 4


class DeepVideoPrior(PartialCheckpointModule):
    """Fits a U-Net from the original to the edited frames of one video. No flow is used.

    Source: Lei, Xing and Chen, "Blind Video Temporal Consistency via Deep Video Prior", NeurIPS 2020.
    Unlike the original, which compares VGG-19 features, this uses LPIPS as the perceptual distance.
    """

    trained = ("network",)

    def __init__(self, distance: Distance, seed: int, settings: PriorSettings) -> None:
        super().__init__()
        self.distance = distance
        self.settings = settings
        self.network: nn.Module = VideoPriorNet(width=settings.width, seed=seed)
        self.network.to(memory_format=torch.channels_last)  # a fifth faster on a CPU

    def forward(self, images: Tensor) -> Tensor:
        """Map original images (B, 3, H, W) to consistently edited ones; both are in [-1, 1]."""
        return 2 * self.network((images + 1) / 2) - 1

    def training_step(self, batch: list[Tensor], batch_idx: int) -> Tensor:
        settings = self.settings
        # Train at half resolution until the last fifth of the epochs.
        coarse = settings.coarse_to_fine and self.current_epoch < (settings.epochs + 1) * 4 // 5 - 1
        original, edited = batch
        if coarse:
            original = original[..., ::2, ::2]
            edited = edited[..., ::2, ::2]
        output = self(original)
        loss = (output - edited).abs().mean() / 2  # on the scale [0, 1], as in the released code
        if settings.lambda_perceptual:
            loss = loss + settings.lambda_perceptual * self.distance(output.clamp(-1, 1), edited).mean()
        self.log("loss", loss.detach(), on_epoch=True, on_step=False, batch_size=1)
        return loss

    def configure_optimizers(self) -> torch.optim.Optimizer:
        return torch.optim.Adam(self.network.parameters(), lr=self.settings.lr)


def fit_video_prior(
    module: DeepVideoPrior, original: Frames, edited: Frames, trainer: TrainerConfig, folder: Path, device: torch.device
) -> None:
    """Fit the network on one frame per step, in order, and write its T frames to ``folder/frames.npy``."""

    def load(indices: list[int]) -> list[Tensor]:
        return [frames.images(indices) for frames in (original, edited)]

    loader: DataLoader = DataLoader(range(len(original)), collate_fn=load)  # type: ignore[arg-type]
    fit(module, loader, folder, trainer, "deep video prior", epochs=module.settings.epochs)
    module.to(device)
    with torch.no_grad():
        starts = range(0, len(original), BATCH)
        images = (module(original.images(slice(i, i + BATCH)).to(device)).clamp(-1, 1) for i in starts)
        write_frames(folder / "frames.npy", (len(original), *original.size), images)
