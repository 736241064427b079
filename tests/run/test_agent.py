"""The trials of a W&B agent: their arguments as W&B itself formats them, and the warning about offline logs."""

from unittest.mock import Mock

import pytest
from command_line import train
from wandb.sdk.launch.sweeps.utils import create_sweep_command_args

from tempcons.commands import train as command
from tempcons.run.agent import agent_overrides
from tempcons.run.arguments import compose


@pytest.mark.parametrize("form", ["args", "args_no_hyphens", "args_override_hydra"])
def test_nested_parameters_change_only_their_settings(form):
    path, tags = "it's ${a}, [b].mp4", ["a, b", "ü"]
    parameters = {
        "phase2": {"steps": 20, "lr": 1e-5, "patch": None},
        "inversion": {"codes": {"steps": 3}},  # also the name of a config group
        "clip": {"path": path},
        "metrics": {"controls": True},
        "logger": {"tags": tags},
        "alpha": 0.5,
    }
    trial = {"args": {name: {"value": value} for name, value in parameters.items()}}
    config = compose(create_sweep_command_args(trial)[form])
    assert (config.phase2.steps, config.phase2.lr, config.phase2.patch) == (20, 1e-5, None)
    assert (config.inversion.codes.steps, config.metrics.controls, config.alpha) == (3, True, 0.5)
    assert (config.clip.path, config.logger.tags, config.phase2.schedule) == (path, tags, "cosine")


@pytest.mark.parametrize("argument", ["phase2={steps:20}", "--cfg=job", "--config-dir=a", "logger.name=None", "-m"])
def test_other_arguments_are_kept(argument):
    assert agent_overrides(argument) == [argument]


@pytest.mark.parametrize("argument", ["--phase2={'steps': 20", "--phase2={'stepz': 20}", "--phase2={'steps': f()}"])
def test_a_wrong_nested_parameter_is_one_error(argument, capsys, tmp_path):
    ended = train([argument], capsys, tmp_path)
    assert ended.code, ended.err
    assert len(ended.errors) == 1, ended.err
    assert "phase2" in ended.errors[0], ended.err


@pytest.mark.parametrize(
    ("sweep_id", "setting", "warning"),
    [
        ("abc", "logger.wandb=offline", "logs offline"),
        ("abc", "logger=csv", "doesn't log to W&B"),
        ("abc", "logger.wandb=online", ""),
        ("", "logger.wandb=offline", ""),
    ],
)
def test_a_trial_warns_unless_it_logs_online(sweep_id, setting, warning, capsys, tmp_path, monkeypatch):
    monkeypatch.setenv("WANDB_SWEEP_ID", sweep_id)
    run = Mock()
    monkeypatch.setattr(command, "run", run)
    ended = train([setting, "--phase2={'steps': 20}"], capsys, tmp_path)
    assert ended.code == 0
    assert run.call_args.args[0].phase2.steps == 20
    assert warning in ended.out
    assert ended.out.count("WANDB_MODE=online") == bool(warning)
