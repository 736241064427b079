"""Containers and schedulers: little shared memory, ranks in the environment, and other hardware after a requeue."""

import os
import re
from dataclasses import replace
from unittest.mock import Mock

import pandas as pd
import pytest
import torch
from composed import parsed
from pytorch_lightning.utilities import rank_zero_only
from small_family import phases_of
from test_machines import machine_with
from tiny import CPU, ROOT, tiny_edited, tiny_recipe
from wandb_files import read_run

from tempcons.consistency.additions import start
from tempcons.consistency.pairs import AnchorPairDataModule
from tempcons.consistency.settings import PhaseSettings
from tempcons.networks.device import pick_device
from tempcons.networks.training.run_log import RunLog

SLURM = {"SLURM_JOB_NAME": "job", "SLURM_NTASKS": "2", "SLURM_PROCID": "1", "SLURM_LOCALID": "1"}
TORCHRUN = {"RANK": "1", "LOCAL_RANK": "1", "WORLD_SIZE": "2", "GROUP_RANK": "1", "TORCHELASTIC_RUN_ID": "x"}


def test_workers_need_no_shared_memory(monkeypatch):
    for name in ("_new_shared", "_share_fd_cpu_", "_share_filename_cpu_"):
        monkeypatch.setattr(torch.UntypedStorage, name, Mock(side_effect=RuntimeError("no shared memory")))
    edited = tiny_edited()
    expected = list(AnchorPairDataModule(edited, edited.codes).train_dataloader())
    loader = AnchorPairDataModule(edited, edited.codes, workers=1).train_dataloader()
    loader.timeout = 60
    torch.testing.assert_close(list(loader), expected, rtol=0, atol=0)


@pytest.mark.slow
@pytest.mark.parametrize("variables", [SLURM, TORCHRUN])
def test_a_task_of_another_rank_logs_its_own_run(tmp_path, monkeypatch, caplog, variables):
    for name, value in variables.items():
        monkeypatch.setenv(name, value)
    monkeypatch.setattr(rank_zero_only, "rank", 1)  # Lightning reads the variables when it is imported
    config = parsed("logger=[wandb,csv]")
    pick_device(CPU, config.family)
    with RunLog(config.logger, tmp_path, {}) as log:
        phases_of(tiny_edited(), tiny_recipe(), tmp_path / "cache", loggers=log.loggers, log_id=log.id).run("latent")
        log.log_results({"e_warp": 0.5}, {})
    assert {"train/loss", "phase1-loss", "e_warp"} <= set(pd.read_csv(tmp_path / "csv" / "metrics.csv"))
    assert read_run(tmp_path).summary["e_warp"] == 0.5
    assert caplog.text.count("trainer.devices") == (variables is TORCHRUN)
    assert rank_zero_only.rank == 1
    assert variables.items() <= os.environ.items()


def test_phases_stay_cached_if_the_calm_codes_round_differently(tmp_path, monkeypatch):
    recipe = tiny_recipe(mapper="motion", mapper_init="calm", lambda_target=1.0)
    first = phases_of(tiny_edited(), recipe, tmp_path).run()
    solve = start.calm_residuals
    monkeypatch.setattr(start, "calm_residuals", lambda video: solve(video) + 1e-3)
    second = phases_of(tiny_edited(), recipe, tmp_path).run()
    assert second["phase1"].folder == first["phase1"].folder
    assert second["phase2"].folder == first["phase2"].folder


@pytest.mark.parametrize("mapper", ["motion", "frames"])
def test_eight_devices_train_phase_1_as_far_as_one(tmp_path, mapper):
    recipe = tiny_recipe(mapper=mapper, phase1=PhaseSettings(1.0, 2, "cosine", steps=3, divide_steps=True))
    one = phases_of(tiny_edited(), recipe, tmp_path / "one").refine_codes()
    phases = phases_of(tiny_edited(), recipe, tmp_path / "eight", trainer=replace(CPU, devices=8))
    assert torch.equal(phases.refine_codes().codes, one.codes)
    assert not torch.equal(one.codes, phases.video.codes)
    assert phases.plan.phases["phase2"].trainer.devices == 8


@pytest.mark.parametrize(("capability", "precision"), [("7.5", "32-true"), ("8.0", "bf16-mixed")])
def test_a_card_computes_in_a_precision_that_it_has(monkeypatch, caplog, capability, precision):
    config = parsed("trainer=8gb")
    machine_with(monkeypatch, "a card", capability)
    pick_device(config.trainer, config.family)
    assert config.trainer.used_precision == precision
    assert ("has no bfloat16" in caplog.text) == (precision == "32-true")


def test_the_manuals_own_trainers_take_one_gpu():
    """Otherwise Lightning starts the whole program again for each further one."""
    text = "".join(path.read_text(encoding="utf-8") for path in ROOT.glob("docs/*.md"))
    calls = re.findall(r"pl\.Trainer\((.*?)\)", text)
    assert calls
    assert [arguments for arguments in calls if "devices=1" not in arguments] == []
