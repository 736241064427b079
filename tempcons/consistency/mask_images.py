"""Flow and masks of a few pairs at the end of a phase, for people to look at."""

from dataclasses import dataclass
from pathlib import Path

import pytorch_lightning as pl
import torch
from torch import Tensor

from tempcons.consistency.pairs import anchor_pairs
from tempcons.frames import evenly_spaced
from tempcons.results import Edited
from tempcons.warp import downscale
from tempcons.weights.assets import load_state, save_state

FILE = "masks.safetensors"
COUNT = 2


@dataclass(frozen=True)
class PairMasks:
    """A frame of a pair with its anchor, at the size of the flow."""

    image: Tensor  # (3, S, S) in [-1, 1], as rendered at the end of the phase
    flow: Tensor  # (2, S, S) px, to the anchor
    visible: Tensor  # (1, S, S) M^vis in [0, 1]
    difference: Tensor | None  # (1, S, S) M^PD in [0, 1]; None out-of-domain
    fused: Tensor  # (1, S, S) the mask of the losses, in [0, 1]


class MaskImages(pl.Callback):
    """Writes flow and masks of a few pairs, spread over the clip, when a phase ends.

    Args:
        folder: of the phase.
        edited: the direct edit.
        codes: (T, L, D) codes that the phase renders.
    """

    def __init__(self, folder: Path, edited: Edited, codes: Tensor) -> None:
        self.path, self.edited, self.codes = folder / FILE, edited, codes

    @torch.no_grad()
    def on_fit_end(self, trainer: pl.Trainer, pl_module: pl.LightningModule) -> None:
        if not trainer.is_global_zero:
            return
        pl_module.to(trainer.strategy.root_device)  # where the flow network is; by now Lightning has it on the CPU
        pairs = anchor_pairs(self.edited.windows)
        found: dict[str, Tensor] = {}
        for anchor, frame in (pairs[at] for at in evenly_spaced(len(pairs), COUNT)):
            both = [anchor, frame]
            batch = {"input": self.edited.aligned.images(both)[None].to(pl_module.device)}
            images = pl_module.render(self.codes[both].to(pl_module.device))  # type: ignore[operator]
            pair, flow = pl_module.pair(images, batch if self.edited.domain == "in" else {})  # type: ignore[operator]
            parts = {"image": pair.small, "flow": flow.flow, "visible": flow.visible, "fused": flow.mask}
            if flow.difference is not None:
                parts["difference"] = downscale(flow.difference, pair.size)
            name = int(self.edited.frame_ids[frame])
            found |= {f"{name}.{part}": value[1].cpu().half() for part, value in parts.items()}
        save_state(self.path, found, {})


def load_masks(folder: Path) -> dict[int, PairMasks]:
    """Masks by frame id, in order, that a phase wrote into its folder."""
    by_frame: dict[int, dict[str, Tensor]] = {}
    for name, tensor in load_state(folder / FILE)[0].items():
        frame_id, _, part = name.partition(".")
        by_frame.setdefault(int(frame_id), {"difference": None})[part] = tensor.float()  # type: ignore[dict-item]
    return {frame_id: PairMasks(**by_frame[frame_id]) for frame_id in sorted(by_frame)}
