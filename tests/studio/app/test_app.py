"""The page's tiles, the syntax of its edits, and its results; without a server."""

import shlex
import subprocess
import sys
from pathlib import PosixPath

import pytest
import yaml
from tiny import ROOT

from tempcons.studio.app.export import span_arguments
from tempcons.studio.app.finished import Results
from tempcons.studio.app.library import Choice, Library, parse_person
from tempcons.studio.app.sliders import offered_edits, title_and_range
from tempcons.studio.app.tiles import list_tiles, read_text
from tempcons.video.span import Span

pytestmark = pytest.mark.slow


def test_every_edit_without_further_settings_has_a_slider():
    is_style = offered_edits("mobile")
    assert is_style.keys() >= {"smile", "beard", "eyeglasses", "sunglasses", "angry", "surprised", "nada_sketch"}
    assert is_style.keys() >= {"younger", "older"}
    assert {name for name in is_style if is_style[name]} >= {"nada_pixar", "nada_sketch"}
    assert title_and_range("eyeglasses")[1] == title_and_range("beard")[1] == 0, "nobody takes off what isn't there"


def test_a_new_edit_gets_a_tile(tmp_path, monkeypatch):
    (tmp_path / "edit").mkdir()
    (tmp_path / "edit" / "wink.yaml").write_text(
        "name: wink\nmobile: {_target_: tempcons.editing.editors.Direction, weights: x}\n", encoding="utf-8"
    )
    monkeypatch.setattr("tempcons.base.settings.catalogue.CONF", tmp_path)
    tile = list_tiles("mobile")[-1]
    assert (tile.title, tile.section, tile.high, tile.is_filter) == ("Wink", "Face", 1, False)


def test_tiles_that_are_marked_as_filters_have_a_filter():
    library = Library("mobile")
    for tile in library.tiles.values():
        assert (library.find(Choice(tile.name, 1)) is not None) == tile.is_filter, tile.name
        assert library.has_run(Choice(tile.name, 1)) == tile.has_run, tile.name


@pytest.mark.parametrize(
    ("text", "names"),
    [
        ("glasses", ["glasses"]),
        ("CARTOON", ["nada_pixar"]),
        ("round  glasses", ["round_glasses"]),
        ("no beard", ["beard_off"]),
        ("spectacles and a beard", ["glasses", "beard"]),
        ("crimson lips", ["lipstick:crimson"]),
        ("curly hair", ["curly hair"]),
        ("not angry", ["no angry"]),
    ],
)
def test_a_text_means_tiles_or_a_prompt(text, names):
    _, tiles, _ = read_text(text, list_tiles("mobile"), {})
    assert [tile.name for tile in tiles] == names


def test_edits_are_parsed_with_colours_strengths_and_place():
    place, choices = parse_person("smile:-0.5+lipstick:#123456+hair:blue:1+beard:0@320x180")
    assert (place, choices) == ("320x180", [("smile", -0.5), ("lipstick:#123456", 1), ("hair:blue", 1)])


def test_a_span_moves_with_a_trimmed_video():
    assert span_arguments(Span(3.0, 5.0, 0.2), 2.0) == ["edit.from=1.0s", "edit.to=3.0s", "edit.fade=0.2s"]
    assert span_arguments(Span(1.0, None), 2.0) == span_arguments(Span()) == []


class WindowsPath(PosixPath):
    """A path that is written with backslashes."""

    def __str__(self) -> str:
        return super().__str__().replace("/", "\\")

    def as_posix(self) -> str:
        return super().__str__()

    __fspath__ = as_posix

    def glob(self, pattern):
        return map(WindowsPath, PosixPath(self.as_posix()).glob(pattern))


def test_a_run_folder_of_an_earlier_version_is_listed(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    folder = WindowsPath("outputs/app/run")
    (folder / "config").mkdir(parents=True)
    for name in ("full.mp4", "report.html"):
        (folder / name).touch()
    settings = ["phase=direct", "edit.stack=[smile:1,eyeglasses:0.7]", "clip.path='/tmp/uploads/0a/Tom\\'s clip.mov'"]
    (folder / "config" / "overrides.yaml").write_text(
        yaml.safe_dump([*settings, "output.cache='/tmp/cache'"]), encoding="utf-8"
    )
    result = Results(folder.parent, tmp_path).read(folder)
    assert (result.file, result.report) == ("/outputs/app/run/full.mp4", "/outputs/app/run/report.html")
    assert result.name == "Tom's clip (smile, glasses).mp4"
    assert shlex.split(result.command) == ["tempcons", "clip.path=Tom's clip.mov", *settings[:2]]


def test_only_results_are_listed_and_deleted(tmp_path):
    results = Results(tmp_path / "app", tmp_path)
    (tmp_path / "video.mp4").touch()
    result = results.add(results.new_folder(), tmp_path / "video.mp4", [], "me (beard)", "")
    (results.root / "notes").mkdir()
    assert results.newest_first() == [result]
    assert result.name == "me (beard).mp4"
    assert [results.delete(name) for name in ("notes", "..", result.id, result.id)] == [False, False, True, False]
    assert [path.name for path in results.root.iterdir()] == ["notes"]


def test_the_server_does_not_import_pytorch():
    pytest.importorskip("aiohttp", reason='the page needs the extra "app"')
    code = "import sys, tempcons.studio.commands.app; sys.exit('torch' in sys.modules)"
    assert subprocess.run([sys.executable, "-c", code], cwd=ROOT, check=False).returncode == 0
