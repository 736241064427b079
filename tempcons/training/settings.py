"""Settings of every fit, in a module that loads without Lightning."""

from __future__ import annotations

from dataclasses import dataclass, replace
from typing import Literal

import torch

from tempcons.errors import check_number
from tempcons.training.gpu import gpu_problem

Schedule = Literal["constant", "cosine"]
Precision = Literal["32-true", "bf16-mixed"]


def autocast(device: torch.device, precision: Precision) -> torch.autocast:
    """Networks compute with this precision outside a fit too."""
    return torch.autocast(device.type, torch.bfloat16, enabled=precision == "bf16-mixed")


@dataclass(frozen=True)
class TrainerConfig:
    """How Lightning runs a fit."""

    name: str  # of the preset (conf/trainer)
    accelerator: Literal["auto", "cpu", "gpu"]  # "auto" takes a GPU if there is one
    devices: int  # that share the pairs of one clip
    precision: Literal["32-true", "bf16-mixed", "auto"]
    num_threads: int | None  # CPU threads, at most one for each core; None leaves PyTorch's choice
    checkpointing: bool  # the generator's blocks are computed again in the backward pass instead of kept
    workers: int  # processes that read pairs ahead; 0 reads them in this one

    def __post_init__(self) -> None:
        check_number("trainer.devices", self.devices, 1)
        check_number("trainer.workers", self.workers, 0)
        if self.num_threads is not None:
            check_number("trainer.num_threads", self.num_threads, 1)

    @property
    def uses_gpu(self) -> bool:
        return self.accelerator != "cpu" and gpu_problem() is None

    @property
    def used_precision(self) -> Precision:
        """For "auto" bfloat16 on a CPU that has instructions for it; other CPUs take many times as long with it."""
        if self.precision != "auto":
            return self.precision
        return "bf16-mixed" if not self.uses_gpu and torch.cpu._is_avx512_bf16_supported() else "32-true"

    def alone(self) -> TrainerConfig:
        """The same on one device, for fits that several can't share."""
        return replace(self, devices=1)

    def cache_key(self) -> dict[str, str | int]:
        """What results depend on beyond rounding."""
        return {"precision": self.used_precision, "devices": self.devices}
