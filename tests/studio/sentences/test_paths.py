"""A path in the place of an edit is a file, and never a sentence."""

import numpy as np
import pytest

import tempcons
from tempcons.base.settings.edit_texts import is_path
from tempcons.errors import ConfigError
from tempcons.run.arguments import compose
from tempcons.run.sweep.names import job_key
from tempcons.studio.sentences.parser import parse_text


@pytest.fixture(autouse=True)
def directions(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "my beard").mkdir()
    for name in ("age.npy", "smile.npy", "my beard/old.npy"):
        np.save(name, np.zeros(512, np.float32))


@pytest.mark.parametrize(
    ("argument", "parts"),
    [
        ("edit.stack=[./age.npy,./smile.npy]", [("./age.npy", 1), ("./smile.npy", 1)]),
        ("edit=[my beard/old.npy:-0.5,smile]", [("my beard/old.npy", -0.5), (None, 1)]),
        ("edit=smile.npy:2", [("smile.npy", 2)]),
    ],
)
def test_the_files_are_used(argument, parts, capsys):
    stack = tempcons.compose(argument).edit.stack
    assert [(part.definition.editor.file, part.strength) for part in stack] == parts
    assert "is read as" not in capsys.readouterr().err


@pytest.mark.parametrize("argument", ["edit.stack=[./older.npy,smile]", "edit=../smile", "people=[beard.pt@3x4]"])
def test_a_missing_file_is_an_error(argument):
    with pytest.raises(ConfigError, match=r"no file \S*(older|smile|beard)"):
        tempcons.compose(argument)


def test_only_a_stack_takes_a_path():
    assert not any(map(is_path, ["salt/pepper hair", "smile.", "beard:0.5", "...and a hat"]))
    with pytest.raises(ConfigError, match="is the path of a file"):
        parse_text("./smile.npy")


def test_a_job_runs_again_if_its_file_changes():
    before = job_key(compose(["edit.stack=[age.npy:2]"]))
    np.save("age.npy", np.ones(513, np.float32))
    assert job_key(compose(["edit.stack=[age.npy:2]"])) != before
