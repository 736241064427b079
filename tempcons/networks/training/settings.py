"""Trainer settings. This module can be imported without PyTorch."""

import sys
from dataclasses import dataclass, field, replace
from typing import TYPE_CHECKING, Any, Literal

from omegaconf import DictConfig, OmegaConf

from tempcons.base.cache import component_key
from tempcons.base.runtime.machine import may_have_gpu
from tempcons.base.settings.components import Component
from tempcons.base.settings.typed import Count, PositiveCount, build_dataclass, settings_of
from tempcons.errors import ConfigError, check_number

if TYPE_CHECKING:
    import torch

ALL_DEVICES = -1  # Lightning's value of ``devices`` for all GPUs
LIMITS = ("limit_train_batches", "limit_val_batches")
WARM_UP_FRACTION = 0.05  # of a fit's steps
GROWTH_FRAMES = 32  # the length of the clip for which steps are given
Schedule = Literal["constant", "cosine"]
Precision = Literal["32-true", "bf16-mixed"]


def computes_on_gpu(config: DictConfig) -> bool:
    """Return whether a run with Hydra's configuration computes on a GPU of this machine."""
    return OmegaConf.select(config, "trainer.accelerator") != "cpu" and has_usable_gpu()


def has_usable_gpu() -> bool:
    """Return whether PyTorch can use a GPU. Without a driver, this doesn't import PyTorch, which takes seconds."""
    if "torch" not in sys.modules and not may_have_gpu():
        return False
    from tempcons.networks.training.gpu import gpu_problem

    return gpu_problem() is None


def precision_in_effect(precision: Precision | Literal["auto"], uses_gpu: bool) -> Precision:
    """Return what the setting ``trainer.precision`` means on this machine's GPU or CPU.

    "auto" is bfloat16 only on CPUs with native support; others are far slower. A GPU that lacks it uses float32.
    """
    import torch

    from tempcons.networks.training.gpu import has_bfloat16

    if precision == "bf16-mixed" and uses_gpu and not has_bfloat16():
        return "32-true"
    if precision != "auto":
        return precision
    return "bf16-mixed" if not uses_gpu and torch.cpu._is_avx512_bf16_supported() else "32-true"


def steps_for(frames: int, steps: float, growth: float = 0.25) -> int:
    """Scale ``steps``, which is given for a clip of 32 frames, by (frames / 32) ** growth."""
    return max(1, round(steps * (frames / GROWTH_FRAMES) ** growth))


def warm_up_steps(steps: int, fraction: float, at_least: int = 1) -> int:
    """Return the step at which a warm-up over a fraction of the steps ends. 1 is no warm-up, as for the fraction 0."""
    return max(at_least, int(fraction * steps)) if fraction else 1


def autocast(device: torch.device, precision: Precision) -> torch.autocast:
    """Return an autocast context, to use the trainer's precision outside of training."""
    import torch

    return torch.autocast(device.type, torch.bfloat16, enabled=precision == "bf16-mixed")


@dataclass(frozen=True)
class TrainerConfig:
    """Devices, precision and memory settings of the Lightning trainer."""

    name: str  # name of the preset (conf/trainer)
    accelerator: Literal["auto", "cpu", "gpu"]  # "auto" takes a GPU if there is one
    devices: int  # number of devices among which one clip's frame pairs are split; -1 for all GPUs
    precision: Literal["32-true", "bf16-mixed", "auto"]
    num_threads: PositiveCount | None  # CPU threads, at most one for each core; None leaves PyTorch's choice
    checkpointing: bool  # gradient checkpointing: recompute the generator's blocks in the backward pass
    workers: Count  # data loader processes; 0 loads in the main process
    # For the two phases only:
    restore_best: bool = False  # end with the state that the ModelCheckpoint among the callbacks found best
    arguments: dict[str, Any] = field(default_factory=dict)  # any others of Lightning's Trainer
    callbacks: dict[str, Component] = field(default_factory=dict)
    root_dir: str | None = field(default=None, compare=False)  # where these write their files; a run's folder

    @classmethod
    def from_settings(cls, trainer: dict[str, Any], callbacks: dict[str, Any]) -> TrainerConfig:
        """Build the settings ``trainer`` and ``callbacks``. A callback that is null is left out.

        So is Lightning's ``strategy``, which ``devices`` decides.
        """
        for name in ("logger", "callbacks"):
            if name in trainer:
                raise ConfigError("config", f"no setting trainer.{name}", f"add one as +{name}.NAME._target_=CLASS")
        names = settings_of(cls).keys() - {"arguments"}
        own = {name: value for name, value in trainer.items() if name in names}
        own["arguments"] = {name: value for name, value in trainer.items() if name not in (*names, "strategy")}
        own["callbacks"] = {
            name: Component.from_setting(value, f"callbacks.{name}")
            for name, value in callbacks.items()
            if value is not None
        }
        return build_dataclass(cls, own, "trainer")

    def __post_init__(self) -> None:
        check_number("trainer.devices", None if self.devices == ALL_DEVICES else self.devices, 1)
        for name in LIMITS:
            limit = self.arguments.get(name) or 0
            if not isinstance(limit, int | float) or limit < 0 or (limit > 1 and limit % 1):
                raise ConfigError("config", f"trainer.{name} = {limit}", "give a fraction up to 1.0, or a whole number")

    @property
    def uses_gpu(self) -> bool:
        """Whether the run computes on a GPU."""
        return self.accelerator != "cpu" and has_usable_gpu()

    @property
    def device_count(self) -> int:
        """The number of devices in effect."""
        if self.devices != ALL_DEVICES:
            return self.devices
        import torch

        return torch.cuda.device_count() if self.uses_gpu else 1

    @property
    def monitored(self) -> dict[str, str]:
        """The key that each callback monitors, by the name of the callback."""
        keys = {name: callback.values.get("monitor") for name, callback in self.callbacks.items()}
        return {name: str(key) for name, key in keys.items() if key}

    @property
    def used_precision(self) -> Precision:
        """The precision in effect."""
        return precision_in_effect(self.precision, self.uses_gpu)

    def alone(self) -> TrainerConfig:
        """Return these settings for other fits than the phases: one device, and none of the user's additions."""
        return replace(self, devices=1, restore_best=False, arguments={}, callbacks={}, root_dir=None)

    def cache_key(self) -> dict[str, Any]:
        """Return the settings that may change results by more than rounding."""
        additions = component_key({"arguments": self.arguments, "callbacks": self.callbacks})
        return {"precision": self.used_precision, "devices": self.device_count, "best": self.restore_best, **additions}
