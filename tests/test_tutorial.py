"""The commands of docs/tutorial.md run in order, on small random networks, and print what the page shows."""

import contextlib
import re
import shlex
from unittest.mock import Mock

import command_line
import pytest
from lab import own_folder
from tiny import ROOT
from tiny_assets import random_weights

from tempcons.commands import sweep

PAGE = (ROOT / "docs" / "tutorial.md").read_text(encoding="utf-8").replace("\\\n", "")
TINY = "clip.num_frames=2 inversion=encoder phase1.steps=1 phase2.steps=2 metrics.every_epochs=0"


def commands(program: str) -> list[list[str]]:
    return [shlex.split(line) for line in re.findall(rf"^{program} (.*)", PAGE, re.MULTILINE)]


@pytest.mark.slow
@pytest.mark.usefixtures("without_plots")
def test_the_commands_run_and_print_what_is_shown(tmp_path, capsys, monkeypatch):
    runs = commands("python train.py")
    actions = commands("tempcons sweep")
    [[logs]] = commands("wandb sync")
    assert len(runs) == 3
    assert len(actions) == 3
    save = Mock(return_value="")
    monkeypatch.setattr("tempcons.run.sweep.dashboard.save", save)  # it needs an account
    printed = []
    with own_folder(tmp_path), random_weights(tmp_path / "weights"), contextlib.chdir(tmp_path):
        for arguments in runs:
            ended = command_line.train([*arguments, *TINY.split()], capsys, tmp_path)
            assert ended.code == 0, ended.err
            printed.append(ended.out + ended.err)
        for arguments in actions:
            sweep.main(arguments)
    printed.append(capsys.readouterr().out)
    save.assert_called_once_with("ENTITY", "tempcons", "first", group_by=[])

    shown = "".join(re.findall(r"^```text\n(.*?)^```", PAGE, re.MULTILINE | re.DOTALL))
    shown = shown.replace("inversion: joint", "inversion: encoder")  # as TINY sets it
    words = set(re.findall(r"[a-z][a-z_]+", shown))
    assert "e_warp" in words
    assert words - set(re.findall(r"[a-z][a-z_]+", "".join(printed))) == set()
    assert [text.count("phase 2: done") for text in printed[:3]] == [1, 1, 1]  # each sweep's first job is cached
    assert len(list(tmp_path.glob(logs))) == 2
    for path in re.findall(r"`(outputs/[\w/]+\.html)`", PAGE):
        assert (tmp_path / path).is_file()
