"""The W&B workspace of a sweep."""

import json
import sys
from unittest.mock import Mock

import pytest

from experiments.paper import dashboard as script
from tempcons.commands.sweep import main
from tempcons.run.sweep import dashboard


@pytest.mark.slow
def test_the_workspace_shows_a_group_with_all_metrics():
    pytest.importorskip("wandb_workspaces.workspaces", reason="the extra 'dashboard' isn't installed")
    workspace = dashboard.make_workspace("me", "tempcons", "a-sweep")
    model = json.dumps(workspace._to_model().model_dump(), default=str)
    curves = "val/e_warp", "val/e_warp_lai2018", "val/lpips", "val/sharpness"
    for part in ("a-sweep", *curves, "direct/e_warp_lai2018", "side_by_side", "masks_phase1", *dashboard.METRICS):
        assert part in model
    assert workspace.settings.max_runs == dashboard.MAX_RUNS
    bars = [panel for panel in workspace.sections[0].panels if hasattr(panel, "max_bars_to_show")]
    assert {panel.max_runs_to_show for panel in bars} == {dashboard.MAX_RUNS}


@pytest.mark.slow
def test_the_workspace_groups_by_clip():
    pytest.importorskip("wandb_workspaces.workspaces", reason="the extra 'dashboard' isn't installed")
    workspace = dashboard.make_workspace("me", "tempcons", None, ["clip", "lambda_r"])
    [runs] = workspace._to_model().spec.section.run_sets
    assert [key.name for key in runs.grouping] == ["clip.value.path", "lambda_r.value"]


def test_the_command_and_the_script_save_a_workspace(capsys, monkeypatch):
    monkeypatch.setenv("WANDB_PROJECT", "mine")
    save = Mock(return_value="the URL")
    monkeypatch.setattr(dashboard, "save", save)
    main(["dashboard", "me", "--group", "pareto"])
    script.main(["--project", "other", "me"])
    assert [call.args for call in save.call_args_list] == [("me", "mine", "pareto"), ("me", "other", None)]
    assert capsys.readouterr().out == "the URL\n" * 2


def test_without_an_account(capsys, monkeypatch, tmp_path):
    monkeypatch.setattr(dashboard, "find_spec", Mock())  # as if the extra were installed
    monkeypatch.delenv("WANDB_API_KEY", raising=False)
    monkeypatch.setenv("NETRC", str(tmp_path / "none"))
    with pytest.raises(SystemExit) as stopped:
        main(["dashboard", "me"])
    assert stopped.value.code == 1
    assert "wandb login" in capsys.readouterr().err


@pytest.mark.parametrize(
    ("arguments", "remedy"),
    [("dashboard me", "tempcons[dashboard]"), ("dashboard sweeps/a", "--group NAME"), ("table a --group a", "leave")],
)
def test_a_missing_extra_or_a_wrong_argument_is_one_error(arguments, remedy, capsys, monkeypatch):
    monkeypatch.setitem(sys.modules, "wandb_workspaces", None)
    with pytest.raises(SystemExit):
        main(arguments.split())
    error = capsys.readouterr().err
    assert error.count("error:") == 1
    assert remedy in error
