"""Starting a W&B run, with W&B mocked: errors give their reason, and a deleted run doesn't block its job."""

from pathlib import Path
from unittest.mock import Mock

import pytest
import wandb
from composed import parsed

from tempcons.errors import ConfigError
from tempcons.training.logger_settings import WandbConfig
from tempcons.training.wandb_logger import start_wandb

DELETED = (
    "Timed out while retrying: HTTP 409: run me/tempcons/{} was previously created and deleted; try a new run name"
)


def start(group: str | None = None) -> Mock:
    return start_wandb(WandbConfig("online", "tempcons", group, []), Path("job"), {})


@pytest.mark.parametrize(
    ("error", "message"),
    [
        (wandb.errors.AuthenticationError("API key must have 40+ characters"), "doesn't accept the key .*--relogin"),
        (wandb.errors.CommError("user is not logged in"), "doesn't accept the key"),
        (wandb.errors.CommError("returned error 401: {}"), "doesn't accept the key"),
        (
            wandb.errors.CommError("Timed out: connection refused\nConsider more"),
            r"can't start a W&B run \(.*refused\); .*offline",
        ),
        (wandb.errors.UsageError("No API key configured"), "needs an account"),
    ],
)
def test_wandb_errors_are_explained(monkeypatch, error, message):
    monkeypatch.setattr(wandb, "init", Mock(side_effect=error))
    with pytest.raises(ConfigError, match=message):
        start()


def test_deleted_run_is_replaced_by_a_resumable_one(monkeypatch):
    deleted = set()

    def init(**settings: object) -> Mock:
        if settings["id"] in deleted:
            raise wandb.errors.CommError(DELETED.format(settings["id"]))
        return Mock(id=settings["id"])

    monkeypatch.setattr(wandb, "init", init)
    first = start("sweep").id
    assert start("sweep").id == first
    deleted.add(first)
    second = start("sweep").id
    assert start("sweep").id == second != first


@pytest.mark.parametrize(
    ("variable", "mode"), [(None, "offline"), ("", "offline"), ("dryrun", "offline"), ("online", "online")]
)
def test_logs_stay_on_the_machine_unless_asked(monkeypatch, variable, mode):
    monkeypatch.delenv("WANDB_MODE")
    if variable is not None:
        monkeypatch.setenv("WANDB_MODE", variable)
    [logger] = parsed().logger
    assert WandbConfig(logger.values["wandb"]).mode == mode
