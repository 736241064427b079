"""Frame pairs from a cached edited video (Xu 2022, Section 3.2, "Frame sampling")."""

from collections.abc import Sequence
from itertools import pairwise

import pytorch_lightning as pl
import torch
from torch import Tensor
from torch.utils.data import DataLoader, Dataset, DistributedSampler

from tempcons.consistency.openings import opening_visibility
from tempcons.frames import Frames
from tempcons.results import AnchorWindow, EditedVideo
from tempcons.training.gpu import gpu_problem

Batch = dict[str, Tensor]
Pair = tuple[int, int]

# How often each anchor pair occurs in an epoch. Neighbouring frames differ little, so they give less training signal.
ANCHOR_REPEATS = {"anchor": 1, "neighbour": 0, "both": 2}


def anchor_pairs(windows: Sequence[AnchorWindow]) -> list[Pair]:
    """Return (anchor, i) for each frame i of a window, and (anchor, next anchor) for overlapping windows."""
    pairs = [(window.anchor, i) for window in windows for i in window.frames if i != window.anchor]
    for earlier, later in pairwise(windows):
        if later.frames.start < earlier.frames.stop and earlier.anchor != later.anchor:
            pairs.append((earlier.anchor, later.anchor))
    return list(dict.fromkeys(pairs))


def neighbour_pairs(scenes: Sequence[range]) -> list[Pair]:
    """Return (i, i + 1) for all neighbouring frames within a scene."""
    return [(i, i + 1) for scene in scenes for i in scene[:-1]]


class PairDataset(Dataset):
    """The codes and images of frame pairs, which :class:`AnchorPairDataModule` batches."""

    def __init__(self, edited: EditedVideo, codes: Tensor, pairs: str, target: Frames | None) -> None:
        self.pairs = anchor_pairs(edited.windows) * ANCHOR_REPEATS[pairs]
        self.pairs += neighbour_pairs(edited.scenes) if pairs in ("neighbour", "both") else []
        self.codes, self.frame_ids, self.openings = codes, edited.frame_ids, edited.openings
        self.videos = {"direct": edited.frames}
        if edited.domain == "in":
            self.videos["input"] = edited.aligned
        if target is not None:
            self.videos["target"] = target

    def __len__(self) -> int:
        return len(self.pairs)

    def __getitem__(self, index: int) -> Batch:
        return self.load(list(self.pairs[index]))

    def load(self, pair: list[int]) -> Batch:
        """Return the sample of the two frames at these indices."""
        images = {name: video.images(pair) for name, video in self.videos.items()}
        if self.openings is not None:
            openings = self.openings[pair]
            images["openings"] = opening_visibility(openings, openings.flip(0), images["direct"].shape[-1])
        return {"frame_ids": torch.from_numpy(self.frame_ids[pair]), "codes": self.codes[pair], **images}


class AnchorPairDataModule(pl.LightningDataModule):
    """Samples (anchor, i) frame pairs, and optionally neighbouring frames, from a cached edited video.

    A batch holds ``frame_ids`` (B, 2), ``codes`` (B, 2, L, D) and the images ``direct``, ``input`` (in-domain) and
    ``target`` (if there is one), (B, 2, 3, H, W) in [-1, 1]; the anchor, or earlier neighbour, comes first. A
    style's batch also has the mask ``openings`` (B, 2, 1, H, W), see :mod:`.openings`.

    Args:
        edited: the direct edit.
        codes: (T, L, D) codes to train on: the edit's in phase 1, those of phase 1 in phase 2.
        pairs: "anchor", "neighbour" or "both"; with "both", anchor pairs occur twice per epoch.
        target: frames for the target loss.
        pairs_per_step: batch size B per device.
        seed: seed of the shuffling. The order depends only on seed and epoch, so a resumed run sees the same pairs.
        workers: number of data loader processes.
    """

    def __init__(
        self,
        edited: EditedVideo,
        codes: Tensor,
        pairs: str = "anchor",
        target: Frames | None = None,
        pairs_per_step: int = 1,
        seed: int = 0,
        workers: int = 0,
    ) -> None:
        super().__init__()
        self.dataset = PairDataset(edited, codes, pairs, target)
        self.pairs_per_step, self.seed, self.workers = pairs_per_step, seed, workers

    def train_dataloader(self) -> DataLoader:
        world_size, rank = (self.trainer.world_size, self.trainer.global_rank) if self.trainer else (1, 0)
        return DataLoader(
            self.dataset,
            batch_size=self.pairs_per_step,
            sampler=DistributedSampler(self.dataset, world_size, rank, seed=self.seed),
            num_workers=self.workers,
            pin_memory=gpu_problem() is None,
            persistent_workers=self.workers > 0,
        )


def stack_pair(values: Tensor) -> Tensor:
    """Reshape (B, 2, ...) to (2B, ...), with the B anchors first."""
    return values.transpose(0, 1).flatten(0, 1)
