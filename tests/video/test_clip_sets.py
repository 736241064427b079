"""Which clips a folder, a pattern or a text file stands for."""

from pathlib import Path

import av
import numpy as np
import pytest
from PIL import Image
from videos import encode, moving_square

from tempcons.errors import InputError
from tempcons.video.clip_sets import clips_in_set, matching_clips
from tempcons.video.encode import COMMENT
from tempcons.video.images import list_images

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


def write(*names: str) -> None:
    """Write empty files, since a search goes by names."""
    for path in map(Path, names):
        path.parent.mkdir(parents=True, exist_ok=True)
        path.touch()


def frames(folder: str) -> list[str]:
    return [f"{folder}/{number:03}.png" for number in range(1, 5)]


def write_edited_video(name: str) -> None:
    write(name)
    with av.open(name, "w") as container:
        container.metadata["comment"] = COMMENT
        stream = container.add_stream("mpeg4", rate=25, width=16, height=16)
        container.mux(stream.encode(av.VideoFrame.from_ndarray(np.zeros((16, 16, 3), np.uint8))))
        container.mux(stream.encode())


# Each layout has its files, its clips, and what a warning names.
LAYOUTS = {
    "mixed": ([*frames("a"), *frames("b"), "c.mp4"], ["c.mp4"], ["a", "b"]),
    "playlist": (
        ["talk 1.mp4", "talk 1.jpg", "talk 2.mp4", "talk 2.jpg", "list [PL7].jpg"],
        ["talk 1.mp4", "talk 2.mp4"],
        ["list [PL7].jpg", "talk 1.jpg", "talk 2.jpg"],
    ),
    "teaser": ([*frames("a"), *frames("b"), "teaser.png"], ["a", "b"], ["teaser.png"]),
    "preview": ([*frames("a"), *frames("b"), "preview.gif"], ["preview.gif"], ["a", "b"]),
    "nested": (["a/video1/00001.mp4", "b/video1/00001.mp4"], ["a/video1/00001.mp4", "b/video1/00001.mp4"], []),
    "mac": (["set/1, take=2.MOV", "__MACOSX/set/._1, take=2.MOV", ".DS_Store"], ["set/1, take=2.MOV"], []),
    "figures": (["logo.png", "method.png", "videos/a.mp4"], ["videos/a.mp4"], ["logo.png", "method.png"]),
    "assets": (["a.mp4", "assets/logo.png"], ["a.mp4"], ["assets"]),
    "takes": (
        ["1.mp4", "2.mp4", *frames("masks"), "old/take_v1.mov", "other/edit.mp4", "x.ts"],
        ["1.mp4", "2.mp4"],
        ["masks", "old", "other"],
    ),
    "people": (["a/1.mp4", *frames("a/masks"), "b/1.mp4", "code/x.ts"], ["a/1.mp4", "b/1.mp4"], ["a/masks"]),
    "masks": ([*frames("a"), *frames("a/masks"), *frames("b")], ["a", "b"], ["a/masks"]),
    "letters": (["a/x.png", "a/y.png", "b/x.png", "b/y.png"], ["a", "b"], []),
}


@pytest.mark.parametrize("layout", LAYOUTS)
def test_a_folder_gives_all_its_clips_and_names_the_rest(layout, caplog):
    files, clips, left_out = ([f"set/{name}" for name in names] for names in LAYOUTS[layout])
    write(*files)
    assert clips_in_set("set") == clips
    assert [message.split(": ")[-1] for message in caplog.messages] == (["; ".join(left_out)] if left_out else [])


@pytest.mark.parametrize("strays", [[], ["take/preview.mp4"], frames("take/masks"), ["take/a.mp4", "take/old/b.mp4"]])
def test_a_folder_of_frames_stays_one_clip(strays, caplog):
    write(*frames("take"), *strays)
    for name in frames("take"):
        Image.new("RGB", (8, 8)).save(name)
    assert clips_in_set("take") is None
    assert list_images(Path("take")) == list(map(Path, frames("take")))
    assert ("left out what lies beside the frames" in caplog.text) == bool(strays)


def test_the_frames_that_a_pattern_matches_beside_their_folder_are_not_reported(caplog):
    assert clips_in_set("frames/**") == ["frames/a", "frames/b"]
    assert not caplog.messages


def test_a_playlist_is_not_read_as_frames():
    write(*(f"set/{name}" for name in LAYOUTS["playlist"][0]))
    with pytest.raises(InputError, match="holds videos"):
        list_images(Path("set"))


def test_a_link_that_leads_back_up_adds_nothing():
    Path("actors/a/all").symlink_to("..")
    assert clips_in_set("actors") == ["actors/a/1.mp4", "actors/b/1.mp4"]
    Path("actors/b/all").symlink_to("..")
    assert clips_in_set("actors/**/*.mp4") == ["actors/a/1.mp4", "actors/b/1.mp4"]


def test_a_pattern_with_two_stars_takes_the_subfolders_too(caplog):
    write("set/a.mp4", "set/old/b.mp4", *frames("set/c"))
    assert clips_in_set("set/**") == ["set/a.mp4", "set/c", "set/old/b.mp4"]
    assert not caplog.messages


def test_a_ts_file_counts_if_it_is_a_video():
    write("set/a.mp4")
    Path("set/code.ts").write_text("Global.answer = 42;\n" * 100, encoding="utf-8")
    encode(Path("set/take.ts"), moving_square(3))
    assert clips_in_set("set") == ["set/a.mp4", "set/take.ts"]


@pytest.mark.parametrize("name", ["d", "d/**/*.mp4"])
def test_folders_that_are_nested_too_deep_are_refused(name):
    for depth in range(1, 600):
        Path(*"d" * depth).mkdir()
    with pytest.raises(InputError, match="d has folders that are nested more than 50 deep"):
        clips_in_set(name)


def test_a_search_through_too_many_folders_is_refused(monkeypatch):
    monkeypatch.setattr("tempcons.video.clip_search.MAX_FOLDER_FILES", 2)
    with pytest.raises(InputError, match="ended at actors/b, after 2 folders; give a smaller folder"):
        clips_in_set("actors")


def test_an_excluded_folder_is_not_searched():
    assert matching_clips(["actors/*"], ["b"]) == ["actors/a/1.mp4"]


RUN, JOB = "any/day/run", "any/sweeps/study/job"


@pytest.fixture
def data(monkeypatch):
    """Work in a folder with two clips, and with all kinds of results under names that aren't the defaults."""
    write("data/a.mp4", "data/b/input.mp4")
    monkeypatch.chdir("data")
    for folder in (RUN, JOB):
        write(f"{folder}/config/overrides.yaml", f"{folder}/full.mp4", f"{folder}/input.mp4")
    write(*frames(f"{RUN}/layer"), "any/sweeps/study/multirun.yaml", *frames("any/sweeps/study/plots"))
    write("store/.runs/usage.lock", "store/render/key/part.mp4", *frames("store/style/key"))
    write_edited_video("any/applied/a_beard.mp4")
    Path("any/latest").symlink_to("day/run")


@pytest.mark.usefixtures("data")
@pytest.mark.parametrize("name", [".", "*", "**/*.mp4", "**", "./**/*", "{here}", "{here}/**/*.mp4"])
def test_a_set_leaves_out_our_own_results(name, caplog):
    clips = clips_in_set(name.format(here=Path.cwd()))
    expected = ["a.mp4", "b/input.mp4"] if "*" in name else ["a.mp4"]
    assert [Path(clip).absolute() for clip in clips] == [Path(clip).absolute() for clip in expected]
    assert "left out tempcons' own results" in caplog.text


@pytest.mark.usefixtures("data")
@pytest.mark.parametrize(
    ("name", "clips"),
    [
        ("**/input.mp4", ["b/input.mp4"]),
        ("any/*/*/full.mp4", [f"{RUN}/full.mp4"]),
        ("any/sweeps/**/full.mp4", [f"{JOB}/full.mp4"]),
        ("any/sweeps/study/**/f*.mp4", [f"{JOB}/full.mp4"]),
        ("any/latest/*.mp4", ["any/latest/full.mp4", "any/latest/input.mp4"]),
        ("any/applied", ["any/applied/a_beard.mp4"]),
        (f"{RUN}/layer", None),
        (f"{RUN}/full.mp4", None),
    ],
)
def test_results_count_only_if_they_are_pointed_at(name, clips):
    assert clips_in_set(name) == clips


@pytest.mark.usefixtures("data")
def test_a_pattern_for_results_takes_those_of_runs_and_of_plain_folders():
    write_edited_video("any/app/1/full.mp4")
    write_edited_video(f"{RUN}/full.mp4")
    assert clips_in_set("any/*/*/full.mp4") == ["any/app/1/full.mp4", f"{RUN}/full.mp4"]


@pytest.mark.usefixtures("data")
@pytest.mark.parametrize("name", ["any/sweeps", "any/sweeps/**/*.mp4", "**/f*.mp4"])
def test_a_search_that_finds_only_runs_says_how_to_name_them(name):
    with pytest.raises(InputError, match="to edit results again, name their files"):
        clips_in_set(name)
