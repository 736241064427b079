"""A callback that writes down what the real optimiser has done, also in another process."""

import json
from pathlib import Path

import pytorch_lightning as pl

from tempcons.networks.training.muon import is_kernel


class OptimiserSpy(pl.Callback):
    """Writes PHASE.json into a folder: the devices, the calls of ``step``, and the rates at each of them."""

    def __init__(self, folder: str) -> None:
        self.folder = Path(folder)
        self.rates = []

    def on_before_optimizer_step(self, trainer, module, optimiser):
        rates = {}
        for group in optimiser.param_groups:
            first = group["params"][0]
            is_muon = group.get("momentum") and is_kernel(first)
            rates["kernel_lr" if is_muon else "lr"] = group["lr"]
        self.rates.append(rates)

    def on_train_end(self, trainer, module):
        if trainer.is_global_zero:
            seen = {"devices": trainer.world_size, "rates": self.rates}
            (self.folder / f"{module.phase_name}.json").write_text(json.dumps(seen), encoding="utf-8")
