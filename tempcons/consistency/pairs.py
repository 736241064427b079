"""Frame pairs from a cached edited video (Xu 2022, Section 3.2, "Frame sampling")."""

from collections.abc import Iterator, Sequence
from itertools import islice, pairwise
from typing import Any

import pytorch_lightning as pl
import torch
from torch import Tensor
from torch.utils.data import DataLoader, Dataset, DistributedSampler

from tempcons.base.frames import Frames
from tempcons.consistency.additions.patches import is_centre_step
from tempcons.consistency.edited_video import AnchorWindow, EditedVideo
from tempcons.consistency.monitoring.validation import ValidationPairs
from tempcons.networks.training.processes import WORKER_START_METHOD, collate_by_value

Batch = dict[str, Tensor]
Pair = tuple[int, int]

# How often each anchor pair occurs in an epoch. Neighbouring frames differ little, so they give less training signal.
ANCHOR_REPEATS = {"anchor": 1, "neighbour": 0, "both": 2}
NO_IMAGES = ("frame_ids", "codes")  # all other entries of a batch are images or masks
GOLDEN_RATIO = (1 + 5**0.5) / 2


class AnchorPairDataModule(pl.LightningDataModule):
    """Samples (anchor, i) frame pairs, and optionally neighbouring frames, from a cached edited video.

    A batch holds ``frame_ids`` (B, 2), ``codes`` (B, 2, ...) and the images ``direct``, ``input`` (in-domain) and
    ``target`` (if there is one), (B, 2, 3, H, W) in [-1, 1]; the anchor, or earlier neighbour, comes first. If the
    edit has ``masks``, there also are ``unoccluded`` and ``parts`` (B, 2, 1, H, W); see :mod:`.part_masks`.

    Args:
        edited: the direct edit.
        codes: (T, ...) codes to train on: those of the direct edit in phase 1, and those of phase 1 in phase 2.
        pairs: "anchor", "neighbour" or "both"; with "both", anchor pairs occur twice per epoch.
        target: frames for the target loss.
        pairs_per_step: batch size B per device.
        seed: seed of the shuffling. The order depends only on seed and epoch, so a resumed run sees the same pairs.
        workers: number of data loader processes.
        rare_frames: every third step takes pairs by the ``rarity`` of their second frame, if the edit has one.
        validation: the pairs that :meth:`val_dataloader` gives; None for no validation.
        passes: how often an epoch goes over the pairs, each time in another order.

    Example:
        >>> import tempcons, torch
        >>> generator = torch.nn.Sequential(torch.nn.ConvTranspose2d(4, 3, 8, stride=8), torch.nn.Tanh())
        >>> codes = torch.randn(1, 4, 8, 8) + 0.1 * torch.randn(4, 4, 8, 8)
        >>> phases = tempcons.prepare_phases(generator, codes)
        >>> batch = next(iter(phases.pairs().train_dataloader()))
        >>> batch["direct"].shape
        torch.Size([1, 2, 3, 64, 64])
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
        rare_frames: bool = False,
        validation: ValidationPairs | None = None,
        passes: int = 1,
    ) -> None:
        super().__init__()
        self.dataset = PairDataset(edited, codes, pairs, target)
        self.pairs_per_step = pairs_per_step
        self.seed = seed
        self.workers = workers
        self.rarity = edited.rarity if rare_frames else None
        self.validation = validation
        self.passes = passes
        self.resumed_at: tuple[int, int] | None = None  # the epoch, and how many of its samples are done

    def state_dict(self) -> dict[str, int]:
        """Return the position of the next batch, for a checkpoint."""
        assert self.trainer is not None
        loop = self.trainer.fit_loop
        epoch = loop.epoch_progress.current.ready - 1
        batches = loop.batch_idx + 1
        if epoch < 0 or batches >= self.trainer.num_training_batches:
            epoch += 1
            batches = 0
        return {"epoch": epoch, "samples": batches * self.pairs_per_step}

    def load_state_dict(self, state_dict: dict[str, int]) -> None:
        self.resumed_at = state_dict["epoch"], state_dict["samples"]

    def teardown(self, stage: str) -> None:
        self.resumed_at = None

    def train_dataloader(self) -> DataLoader:
        world_size = self.trainer.world_size if self.trainer else 1
        rank = self.trainer.global_rank if self.trainer else 0
        weights = None if self.rarity is None else self.rarity[[frame for _, frame in self.dataset.pairs]]
        sampler = PairSampler(self.dataset, world_size, rank, self.seed, weights, self.pairs_per_step, self.passes)
        if self.resumed_at is not None:
            sampler.resume(*self.resumed_at)
        return DataLoader(
            self.dataset,
            batch_size=self.pairs_per_step,
            sampler=sampler,
            num_workers=self.workers,
            collate_fn=collate_by_value if self.workers else None,
            multiprocessing_context=WORKER_START_METHOD if self.workers else None,
            pin_memory=self.trainer is not None and self.trainer.strategy.root_device.type == "cuda",
            persistent_workers=self.workers > 0,
        )

    def val_dataloader(self) -> list[DataLoader] | DataLoader:
        """Return one batch with the validation ``pairs`` and their frames' ``codes``. Each device measures it all."""
        if self.validation is None:
            return []
        batches: Any = [{"pairs": self.validation, "codes": self.dataset.codes[self.validation.positions]}]
        # Without a generator of its own, the loader would take a random number from training.
        return DataLoader(batches, batch_size=None, generator=torch.Generator())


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


def frame_pairs(windows: Sequence[AnchorWindow], scenes: Sequence[range], kind: str) -> list[Pair]:
    """Return the pairs of one pass over a video. ``kind`` is "anchor", "neighbour" or "both"."""
    pairs = anchor_pairs(windows) * ANCHOR_REPEATS[kind]
    return pairs if kind == "anchor" else pairs + neighbour_pairs(scenes)


class PairDataset(Dataset):
    """The codes and images of frame pairs, which :class:`AnchorPairDataModule` batches."""

    def __init__(self, edited: EditedVideo, codes: Tensor, pairs: str, target: Frames | None) -> None:
        self.pairs = frame_pairs(edited.windows, edited.scenes, pairs)
        self.codes = codes.detach().cpu()
        self.frame_ids = edited.frame_ids
        self.masks = edited.masks
        self.videos = {"direct": edited.frames}
        if edited.domain == "in":
            assert edited.aligned is not None, "an in-domain edit needs its source"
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
        if self.masks is not None:
            size = images["direct"].shape[-1]
            # A target keeps each frame's teeth. Without one, every open mouth would come to look like the anchor's.
            images["unoccluded"] = self.masks.unoccluded(pair, pair[::-1], size, mask_open="target" not in images)
            images["parts"] = self.masks.parts(pair, size)
        return {"frame_ids": torch.from_numpy(self.frame_ids[pair]), "codes": self.codes[pair], **images}


class PairSampler(DistributedSampler):
    """Gives a device its part of the N pairs ``passes`` times in each epoch, shuffled anew each time.

    With ``weights`` (N,), a step whose patch lies at the centre samples its ``batch`` pairs by these instead.
    """

    def __init__(
        self, dataset: Dataset, world_size: int, rank: int, seed: int, weights: Tensor | None, batch: int, passes: int
    ) -> None:
        super().__init__(dataset, world_size, rank, seed=seed)
        self.cumulative = None if weights is None else weights.double().cumsum(0) / weights.double().sum()
        self.batch = batch
        self.passes = passes
        self.done: dict[int, int] = {}

    def resume(self, epoch: int, done: int) -> None:
        """Continue an epoch of which ``done`` samples were trained on before an interruption."""
        self.done = {epoch: done}
        self.set_epoch(epoch)  # a loader's workers begin before Lightning sets it

    def __len__(self) -> int:
        return self.passes * self.num_samples

    def __iter__(self) -> Iterator[int]:
        order = self._shuffled() if self.cumulative is None else self._weighted(self.cumulative)
        yield from islice(order, self.done.get(self.epoch, 0), None)

    def _shuffled(self) -> Iterator[int]:
        one_pass: DistributedSampler = DistributedSampler(self.dataset, self.num_replicas, self.rank, seed=self.seed)
        first = self.epoch * self.passes
        for number in range(first, first + self.passes):
            one_pass.set_epoch(number)
            yield from one_pass

    def _weighted(self, cumulative: Tensor) -> Iterator[int]:
        random = torch.Generator().manual_seed(hash((self.seed, self.epoch, self.rank)) % 2**63)
        fraction = torch.rand((), generator=random).item()
        for position, index in enumerate(self._shuffled()):
            step = position // self.batch
            if is_centre_step(step * self.num_replicas + self.rank):
                fraction = (fraction + GOLDEN_RATIO) % 1  # random samples could miss a rare kind of frame
                yield min(int(torch.searchsorted(cumulative, fraction)), len(cumulative) - 1)
            else:
                yield index


def stack_pair(values: Tensor) -> Tensor:
    """Reshape (B, 2, ...) to (2B, ...), with the B anchors first.

    Example:
        >>> import tempcons, torch
        >>> tempcons.stack_pair(torch.tensor([[0, 5], [0, 7]]))
        tensor([0, 0, 5, 7])
    """
    return values.transpose(0, 1).flatten(0, 1)
