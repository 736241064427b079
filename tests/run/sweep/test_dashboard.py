"""The W&B workspace of a sweep."""

import json

import pytest

from experiments.paper import dashboard


@pytest.mark.slow
def test_the_workspace_shows_a_group_with_all_metrics():
    pytest.importorskip("wandb_workspaces.workspaces", reason="the extra 'dashboard' isn't installed")
    workspace = dashboard.make_workspace("me", "tempcons", "a-sweep")
    model = json.dumps(workspace._to_model().model_dump(), default=str)
    for part in ("a-sweep", "estimate/e_warp", "direct/e_warp", "side_by_side", "masks_phase1", *dashboard.METRICS):
        assert part in model


def test_without_an_account(capsys, monkeypatch, tmp_path):
    monkeypatch.delenv("WANDB_API_KEY", raising=False)
    monkeypatch.setenv("NETRC", str(tmp_path / "none"))
    with pytest.raises(SystemExit) as stopped:
        dashboard.main(["me"])
    assert stopped.value.code == 1 and "wandb login" in capsys.readouterr().err
