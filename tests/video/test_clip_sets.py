"""Which clips a folder, a pattern or a text file stands for."""

from pathlib import Path

import pytest
from PIL import Image

from tempcons.errors import InputError
from tempcons.video.clip_sets import clips_in_set

VIDEOS = ["clips/take2.mp4", "clips/take10.MOV", "clips/Zoé, take [1].mp4"]


@pytest.fixture(autouse=True)
def files(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    others = ["clips/._take2.mp4", "clips/notes.txt", "actors/a/1.mp4", "actors/b/1.mp4"]
    images = ["clips/take2.jpg", "frames/a/1.png", "frames/a/2.png", "frames/b/1.png"]
    for path in map(Path, [*VIDEOS, *others, *images]):
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(b"text")
    for name in images:
        Image.new("RGB", (8, 8)).save(name)


@pytest.mark.parametrize(
    ("name", "clips"),
    [
        ("clips", VIDEOS),
        ("./clips/", VIDEOS),
        ("clips/*", VIDEOS),
        ("clips/take[23].mp4", VIDEOS[:1]),
        ("actors", ["actors/a/1.mp4", "actors/b/1.mp4"]),
        ("**/1.mp4", ["actors/a/1.mp4", "actors/b/1.mp4"]),
        ("frames", ["frames/a", "frames/b"]),
        ("frames/*", ["frames/a", "frames/b"]),
        ("frames/a", None),
        (VIDEOS[2], None),
        ("missing [1].mp4", None),
        ("demo", None),
    ],
)
def test_the_clips_of_a_set(name, clips):
    assert clips_in_set(name) == clips


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16", "cp1252"])
def test_a_list_as_people_save_it(encoding):
    lines = ["take2.mp4 ", "", "# a comment", "clips\\take10.MOV", f'"{VIDEOS[2]}"', "gone.mp4"]
    Path("clips/list.TXT").write_bytes("\r\n".join(lines).encode(encoding))
    assert clips_in_set("clips/list.TXT") == [*VIDEOS, "gone.mp4"]


@pytest.mark.parametrize(
    ("name", "message"),
    [("clips/*.avi", "no clip matches"), ("frames/a/*.png", "give their folder"), ("clips/notes.txt", "lists no clip")],
)
def test_a_set_without_clips_is_an_error(name, message):
    with pytest.raises(InputError, match=message):
        clips_in_set(name)
