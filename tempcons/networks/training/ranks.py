"""Makes each task of Slurm or ``torchrun`` a run of its own. Lightning would take it for a part of one training."""

import logging
import os
from collections.abc import Iterator

from pytorch_lightning.utilities import rank_zero_only

from tempcons.base.runtime.shared_context import shared_context

log = logging.getLogger(__name__)

# With these, the processes of ``trainer.devices`` would join the launcher's group instead of forming their own.
LAUNCHER_VARIABLES = (
    "RANK",
    "LOCAL_RANK",
    "GROUP_RANK",
    "NODE_RANK",
    "WORLD_SIZE",
    "MASTER_ADDR",
    "MASTER_PORT",
    "TORCHELASTIC_USE_AGENT_STORE",
)


@shared_context
def as_rank_zero() -> Iterator[None]:
    """Hide the rank that a launcher gave this process, because Lightning's loggers work only on rank 0."""
    hidden = {name: os.environ.pop(name) for name in LAUNCHER_VARIABLES if name in os.environ}
    rank = rank_zero_only.rank  # type: ignore[attr-defined]
    rank_zero_only.rank = 0  # type: ignore[attr-defined]
    yield
    rank_zero_only.rank = rank  # type: ignore[attr-defined]
    os.environ.update(hidden)


def warn_of_torchrun() -> None:
    """Warn if this is one of several processes that were started to share a training."""
    count = os.environ.get("WORLD_SIZE", "1")
    if count != "1":
        log.warning(
            "each of the %s processes makes a run of its own; to share one, start it once with trainer.devices", count
        )
