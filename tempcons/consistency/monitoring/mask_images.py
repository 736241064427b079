"""Saves the flow and masks of a few pairs at the end of a phase, for the report."""

from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytorch_lightning as pl
import torch
from torch import Tensor

from tempcons.base.frames import evenly_spaced
from tempcons.base.warp import downscale
from tempcons.networks.weights.assets import load_state, save_state

MASKS_FILE = "masks.safetensors"
SAVED_PAIRS = 2


@dataclass(frozen=True)
class PairMasks:
    """One frame with its flow to the anchor and its masks, at the flow's resolution S."""

    image: Tensor  # (3, S, S) in [-1, 1], as rendered at the end of the phase
    flow: Tensor  # (2, S, S) px, to the anchor
    visible: Tensor  # (1, S, S) M^vis in [0, 1]
    difference: Tensor | None  # (1, S, S) M^PD in [0, 1]; None out-of-domain
    fused: Tensor  # (1, S, S) the mask of the losses, in [0, 1]


class MaskImages(pl.Callback):
    """Saves the flow and masks of a few evenly spaced pairs when a phase ends.

    Args:
        folder: the phase's cache folder.
        pairs: the ``PairDataset`` of each frame with its anchor.
    """

    def __init__(self, folder: Path, pairs: Any) -> None:
        self.path = folder / MASKS_FILE
        self.pairs = pairs

    @torch.no_grad()
    def on_fit_end(self, trainer: pl.Trainer, pl_module: Any) -> None:
        if not trainer.is_global_zero:
            return
        # Lightning has moved the module to the CPU by now; move it back to the flow network's device.
        pl_module.to(trainer.strategy.root_device)
        tensors: dict[str, Tensor] = {}
        for index in evenly_spaced(len(self.pairs), SAVED_PAIRS):
            sample = self.pairs[index]
            batch = {name: value[None].to(pl_module.device) for name, value in sample.items()}
            images = pl_module.render_each(sample["codes"])
            pair, flow = pl_module.flow_and_masks(images, batch)
            parts = {"image": pair.small, "flow": flow.flow, "visible": flow.visible, "fused": flow.mask}
            if flow.difference is not None:
                parts["difference"] = downscale(flow.difference, pair.size)
            frame_id = int(sample["frame_ids"][1])
            tensors |= {f"{frame_id}.{part}": value[1].cpu().half() for part, value in parts.items()}
        save_state(self.path, tensors, {})


def load_masks(folder: Path) -> dict[int, PairMasks]:
    """Load the masks that a phase saved in its folder, sorted by frame id."""
    by_frame: dict[int, dict[str, Tensor]] = {}
    for name, tensor in load_state(folder / MASKS_FILE)[0].items():
        frame_id, _, part = name.partition(".")
        by_frame.setdefault(int(frame_id), {"difference": None})[part] = tensor.float()  # type: ignore[dict-item]
    return {frame_id: PairMasks(**by_frame[frame_id]) for frame_id in sorted(by_frame)}
