"""The networks, cache and settings that all stages of a run use."""

from collections.abc import Callable
from dataclasses import dataclass, replace
from typing import TYPE_CHECKING

from tempcons.base.cache import Cache
from tempcons.networks.family import Family
from tempcons.networks.training.settings import TrainerConfig

if TYPE_CHECKING:  # Lightning takes seconds to import, and settings are validated first
    from pytorch_lightning.loggers import Logger


@dataclass(frozen=True)
class Context:
    """Networks, cache and training settings of a run."""

    family: Family
    cache: Cache
    trainer: TrainerConfig
    seed: int = 0  # seeds initial weights, the order of frames and pairs, and sampled codes
    loggers: Callable[[str], list[Logger]] = lambda phase: []  # creates the loggers of "phase1" or "phase2"
    metrics_every: int = 0  # epochs between validations during a phase; 0 disables them
    log_id: str | None = None  # the id of the log that receives the phases' curves
    log_gradients: bool = False  # record each loss term's gradient norm

    def without_logging(self) -> Context:
        """Return a context whose phases log no training curves, for work other than the run's main edit."""
        return replace(self, loggers=lambda phase: [], metrics_every=0, log_id=None, log_gradients=False)
