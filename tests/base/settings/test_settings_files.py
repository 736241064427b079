import codecs
from pathlib import Path

import pytest
from hydra import compose
from omegaconf import DictConfig

from tempcons.base.settings.cli import explain_settings
from tempcons.base.settings.hydra_internals import private_hydra
from tempcons.errors import ConfigError

pytestmark = pytest.mark.settings

TEXT = "# @package _global_\nlambda_r: 200\nname: Zoë\n"


def read(folder: Path, content: bytes, name: str = "saved.yaml") -> DictConfig:
    """Settings of a small program with an experiment in a file."""
    (folder / "experiment").mkdir()
    (folder / "program.yaml").write_text(
        "defaults: [_self_, {experiment: null}]\nlambda_r: 50\nname: null\n", encoding="utf-8"
    )
    (folder / "experiment" / name).write_bytes(content)
    with explain_settings(), private_hydra(folder):
        return compose("program", overrides=["experiment=saved"])


@pytest.mark.parametrize(
    "content",
    [
        TEXT.encode(),
        codecs.BOM_UTF8 + TEXT.encode(),
        codecs.BOM_UTF8 + TEXT.replace("\n", "\r\n").encode(),
        b"---\n" + TEXT.encode(),
        b"# my settings\n\n---\n" + TEXT.encode(),
        TEXT.partition("\n")[2].encode(),
    ],
    ids=["plain", "mark", "windows", "document", "comment", "no header"],
)
def test_settings_count_however_an_editor_saves_them(tmp_path, content: bytes) -> None:
    config = read(tmp_path, content)
    assert (config.lambda_r, config.name) == (200, "Zoë")


def test_a_short_ending_is_one_too(tmp_path) -> None:
    assert read(tmp_path, TEXT.encode(), "saved.yml").lambda_r == 200


@pytest.mark.parametrize(
    ("content", "message"),
    [
        (b"# @package _global_\nrender:\n\tcrf: 18\n", r"saved\.yaml, line 3: .*; indent with spaces instead of tabs"),
        (TEXT.encode("utf-16"), r"saved\.yaml, line 1: not UTF-8; save it"),
        (TEXT.encode("cp1252"), r"saved\.yaml, line 3: not UTF-8; save it"),
        (b"lambda_r: 3\nlambda_r: 4\n", r"saved\.yaml, line 2: found duplicate key"),
        (b"name: [a\n", r"saved\.yaml, line 1: "),
        (b"- a\n- b\n", r"saved\.yaml holds no settings"),
        (b"lambda_r 200\n", r"saved\.yaml holds no settings"),
        (b"5\n", r"saved\.yaml holds no settings"),
        (b"name: \x01\n", r"saved\.yaml: .*plain text"),
    ],
)
def test_a_bad_file_gets_one_line(tmp_path, content: bytes, message: str) -> None:
    with pytest.raises(ConfigError, match=message) as error:
        read(tmp_path, content)
    assert "\n" not in str(error.value)
