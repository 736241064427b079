"""Chooses the device that a run computes on, and explains when its memory runs out."""

import logging
from collections.abc import Iterator
from contextlib import contextmanager

import torch

from tempcons.base.runtime.process_state import use_driver_check
from tempcons.errors import ConfigError, TempconsError
from tempcons.networks.training.gpu import check_gpus, gpu_problem, gpu_remedy
from tempcons.networks.training.ranks import warn_of_torchrun
from tempcons.networks.training.settings import TrainerConfig
from tempcons.networks.weights.settings import FamilyConfig

log = logging.getLogger(__name__)

# Presets of conf/trainer, the largest first.
PRESETS = ("24gb", "12gb", "8gb")


def pick_device(trainer: TrainerConfig, family: FamilyConfig) -> torch.device:
    """Choose the device that stages compute on. A GPU that is there but can't be used gets a warning.

    Raises:
        ConfigError: there are fewer usable GPUs than the trainer or the family requires.
    """
    use_driver_check()
    warn_of_torchrun()
    if trainer.accelerator == "cpu":
        return torch.device("cpu")
    problem = gpu_problem()
    if problem is None:
        check_gpus(trainer.device_count)
        if trainer.precision not in ("auto", trainer.used_precision):
            log.warning("this GPU has no bfloat16, so the run computes in float32, which needs more memory")
        return torch.device("cuda")
    remedy = gpu_remedy()
    finding = f"{problem}; {remedy}" if remedy else problem
    if family.needs_gpu:
        raise ConfigError(
            "runtime", f"family={family.name} needs a GPU: {finding}", "trainer=cpu forces the CPU, which takes days"
        )
    if trainer.accelerator == "gpu":
        setting = f"trainer={trainer.name}" if trainer.name in (*PRESETS, "gpu", "ddp") else "trainer.accelerator=gpu"
        raise ConfigError("runtime", f"{setting} needs a GPU: {finding}", "use trainer=cpu instead")
    level = logging.WARNING if remedy else logging.INFO
    log.log(level, "computing on the CPU, without a GPU: %s", finding)
    return torch.device("cpu")


@contextmanager
def explain_memory(trainer: str, has_own_codes: bool = False) -> Iterator[None]:
    """Turn a CUDA out-of-memory error into a message that suggests the next smaller ``trainer``."""
    try:
        yield
    except torch.cuda.OutOfMemoryError as error:
        if has_own_codes:  # the presets are sized for our generators
            remedy = "set trainer.checkpointing=true, or give the codes of smaller images"
            raise TempconsError("memory", str(error).splitlines()[0], remedy) from error
        smaller = PRESETS[PRESETS.index(trainer) + 1 :] if trainer in PRESETS else PRESETS[1:]
        hint = f"set {f'trainer={smaller[0]}' if smaller else 'family.flow.size=128'} or anchor_window=60"
        kept = (
            "the clip is inverted again, in half precision" if smaller[:1] == ("8gb",) else "finished stages are kept"
        )
        raise TempconsError("memory", str(error).splitlines()[0], f"{hint}; {kept}") from error
