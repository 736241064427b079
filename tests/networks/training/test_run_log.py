"""Starting a W&B run, with W&B mocked: errors give their reason, and a deleted run doesn't block its job."""

from pathlib import Path
from unittest.mock import Mock

import pytest
import wandb
from composed import parsed

from tempcons.errors import ConfigError
from tempcons.networks.training.job_log import JOB_FILE, begin_attempt, job_run_id
from tempcons.networks.training.logger_settings import WandbConfig
from tempcons.networks.training.wandb_logger import start_wandb

DELETED = (
    "Timed out while retrying: HTTP 409: run me/tempcons/{} was previously created and deleted; try a new run name"
)


def start(folder: Path = Path("run")) -> Mock:
    return start_wandb(WandbConfig("online", "tempcons", "group", []), folder, {})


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


def test_deleted_run_is_replaced_by_a_resumable_one(monkeypatch, tmp_path):
    begin_attempt(tmp_path, "code")
    deleted = set()

    def init(**settings: object) -> Mock:
        if settings["id"] in deleted:
            raise wandb.errors.CommError(DELETED.format(settings["id"]))
        return Mock(id=settings["id"])

    monkeypatch.setattr(wandb, "init", init)
    first = start(tmp_path).id
    assert start(tmp_path).id == first
    deleted.add(first)
    second = start(tmp_path).id
    assert start(tmp_path).id == second != first


def test_only_a_job_of_a_sweep_resumes_a_run(monkeypatch, tmp_path):
    monkeypatch.setattr(wandb, "init", lambda **settings: Mock(**settings))
    single = start(tmp_path)
    assert (single.id, single.resume) == (None, None)
    begin_attempt(tmp_path, "code")
    job = start(tmp_path)
    assert job.id
    assert job.resume == "allow"


def test_each_change_of_the_code_starts_another_run(tmp_path):
    ids = []
    for code in ("old", "old", "new", "old"):
        begin_attempt(tmp_path, code)
        ids.append(job_run_id(tmp_path))
    assert ids[0] == ids[1]
    assert len(set(ids)) == 3
    (tmp_path / JOB_FILE).write_text("{", encoding="utf-8")
    begin_attempt(tmp_path, "old")
    assert job_run_id(tmp_path) not in (None, *ids)


@pytest.mark.parametrize(
    ("earlier", "is_continued"),
    [
        ("offline-run-1-{0}/run-{0}.wandb", True),
        ("offline-run-1-{0}/run-{0}.wandb.synced", False),
        ("superseded/0-offline-run-1-{0}/run-{0}.wandb.synced", False),
        ("run-1-{0}/run-{0}.wandb", False),
        ("run-1-other/run-other.wandb", True),
    ],
)
def test_an_offline_attempt_never_appends_to_what_is_uploaded(monkeypatch, tmp_path, earlier, is_continued):
    monkeypatch.setattr(wandb, "init", lambda **settings: Mock(**settings))
    begin_attempt(tmp_path, "code")
    first = job_run_id(tmp_path)
    file = tmp_path / "wandb" / earlier.format(first)
    file.parent.mkdir(parents=True)
    file.touch()
    assert (start_wandb(WandbConfig("offline"), tmp_path, {}).id == first) == is_continued


@pytest.mark.parametrize(
    ("variable", "mode"), [(None, "offline"), ("", "offline"), ("dryrun", "offline"), ("online", "online")]
)
def test_logs_stay_on_the_machine_unless_asked(monkeypatch, variable, mode):
    monkeypatch.delenv("WANDB_MODE")
    if variable is not None:
        monkeypatch.setenv("WANDB_MODE", variable)
    [logger] = parsed().logger
    assert WandbConfig(logger.values["wandb"]).mode == mode
