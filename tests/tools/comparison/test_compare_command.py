"""``tempcons compare`` on a small clip, with random networks."""

import json
import shutil
from collections.abc import Iterator
from pathlib import Path

import cv2
import numpy as np
import pandas as pd
import pytest
from command_line import train
from PIL import Image
from tiny_assets import random_weights
from tiny_family import face_frames
from torch.nn.functional import normalize

from tempcons.networks.weights import registry
from tempcons.run.metrics import identity
from tempcons.tools.comparison.inputs import find_samples, names_of

pytestmark = pytest.mark.slow

FRAMES, DROPPED_OUT = 10, 6


def save(folder: Path, frames: np.ndarray | list[np.ndarray]) -> None:
    """Save frames as lossless images."""
    folder.mkdir()
    for index, frame in enumerate(frames):
        Image.fromarray(frame).save(folder / f"{index:03}.png")


@pytest.fixture(scope="module")
def videos(tmp_path_factory) -> Iterator[Path]:
    folder = tmp_path_factory.mktemp("videos")
    source, points = face_frames(FRAMES)
    np.save(folder / "points.npy", points)
    steady = (0.8 * source).astype(np.uint8)
    flickering = steady.copy()
    flickering[DROPPED_OUT] = source[DROPPED_OUT]
    larger = [cv2.resize(frame, None, fx=2, fy=2, interpolation=cv2.INTER_NEAREST) for frame in steady]
    edits = {"steady": steady, "flickering": flickering, "early": steady[1:], "larger": larger}
    for name, frames in {"talk": source, **edits, "square": source[:, :, :48]}.items():
        save(folder / name, frames)
    with random_weights(folder / "weights"), pytest.MonkeyPatch.context() as patch:
        patch.setenv("TORCH_HOME", str(folder / "torch"))
        yield folder


@pytest.fixture
def compare(videos, tmp_path, capsys):
    def run(*arguments: str):
        settings = "align.landmarks_path=points.npy", "output.cache=cache", f"output.root={tmp_path}", "trainer=cpu"
        return train(["compare", *arguments, *settings], capsys, videos)

    return run


def results(root: Path) -> tuple[Path, dict]:
    [path] = root.glob("*/*/metrics.json")
    return path.parent, json.loads(path.read_bytes())


@pytest.mark.journey
def test_flicker_and_drop_outs_are_scored_and_shown(compare, tmp_path):
    outcome = compare("--names", "<b>ours</b>", "[theirs]", "--", "talk", "steady", "flickering")
    assert outcome.code == 0, outcome.err
    folder, metrics = results(tmp_path)
    source = metrics["videos"]["source"]
    ours = metrics["videos"]["<b>ours</b>"]
    theirs = metrics["videos"]["[theirs]"]
    assert ours["flicker_1"] < source["flicker_1"] == 1 < theirs["flicker_1"]
    assert theirs["weakest"] == 0
    assert ours["weakest"] > 0.9
    assert metrics["notes"] == []
    assert "tl_id" not in ours
    rows = pd.read_csv(folder / "per_frame.csv").query("video == '[theirs]'").set_index("frame_id")
    assert rows["change"].idxmin() == DROPPED_OUT
    page = (folder / "report.html").read_text(encoding="utf-8")
    assert page.count("<video ") == 3
    assert 'class="wipe"' in page
    assert "&lt;b&gt;ours" in page
    assert "<b>ours" not in page
    assert "[theirs]" in outcome.out


def test_frame_offset_and_size_do_not_change_scores(compare, tmp_path):
    assert compare("talk", "steady", "early", "larger").code == 0
    folder, metrics = results(tmp_path)
    assert metrics["videos"]["early"] == metrics["videos"]["steady"] == metrics["videos"]["larger"]
    early, left_out, sizes = metrics["notes"]
    assert early.startswith("early: its frame 0 shows the source's frame 1")
    assert left_out.startswith("9 of")
    assert "larger 128x96" in sizes
    assert sizes in (folder / "report.html").read_text(encoding="utf-8")


def test_settings_may_follow_the_names(compare, tmp_path):
    assert compare("talk", "steady", "--names", "alpha=0.1", "clip.num_frames=4").code == 0
    folder, metrics = results(tmp_path)
    assert list(metrics["videos"]) == ["source", "alpha=0.1"]
    assert pd.read_csv(folder / "per_frame.csv").frame_id.nunique() == 4


def data_set(videos: Path, folder: Path, **clips: str) -> list[str]:
    """Copy the source and two edits for each clip, given the names of their videos. Return the three folders."""
    folders = [folder / name for name in ("sources", "ours", "theirs")]
    for clip, names in clips.items():
        for parent, name in zip(folders, names.split(), strict=True):
            shutil.copytree(videos / name, parent / clip)
    return list(map(str, folders))


@pytest.mark.journey
def test_a_data_set_gives_the_means_and_the_wins_without_a_clip_that_failed(compare, videos, tmp_path):
    clips = {"a": "talk steady flickering", "b.2": "talk early flickering", "c": "talk steady square"}
    outcome = compare(*data_set(videos, tmp_path / "data", **clips), "--names", "ours", "50%_<b>", "--wins=50%_<b>")
    assert outcome.code == 1
    [folder] = tmp_path.glob("*/*_compare_*")
    scores = [json.loads((folder / "clips" / clip / "metrics.json").read_bytes())["videos"] for clip in ("a", "b.2")]
    rows = pd.read_csv(folder / "table.csv")
    assert list(rows.e_warp) == pytest.approx([row["e_warp"] for clip in scores for row in clip.values()])

    lines = [line for line in (folder / "table.md").read_text(encoding="utf-8").splitlines() if line.startswith("| ")]
    cells = [[cell.strip() for cell in line.split("|")[1:-1]] for line in lines]
    means = pd.DataFrame(cells[1:4], columns=cells[0]).set_index("method")
    wins = pd.DataFrame(cells[5:], columns=cells[4]).set_index("method")
    flicker = [clip["ours"]["flicker_1"] for clip in scores]
    assert means["flicker_1 ↓"]["ours"] == f"**{np.mean(flicker):.3f} ± {np.std(flicker, ddof=1):.3f}**"
    change = np.mean([clip["ours"]["e_warp"] / clip["source"]["e_warp"] - 1 for clip in scores])
    assert means["e_warp ↓"]["ours"].strip("*").startswith(f"{100 * change:+.1f} ±")
    assert wins.flicker_1["ours"].startswith("0 of 2")
    latex = (folder / "table.tex").read_text(encoding="utf-8")
    assert r"50\%\_\textless{}b\textgreater{} & 2 &" in latex
    assert "failed: c." in latex


@pytest.mark.parametrize(
    ("change", "named"),
    [
        (lambda data: [shutil.rmtree(data / name) for name in ("ours/a", "theirs/b")], ["ours/a", "theirs/b"]),
        (lambda data: (data / "ours/a.mp4").write_bytes(b"video"), ["ours/a"]),
        (lambda data: shutil.rmtree(data / "theirs"), ["theirs"]),
    ],
)
def test_a_data_set_with_missing_or_ambiguous_edits_stops_at_once(compare, videos, tmp_path, change, named):
    folders = data_set(videos, tmp_path / "data", a="talk steady steady", b="talk steady steady")
    change(tmp_path / "data")
    outcome = compare(*folders)
    [error] = outcome.errors
    assert all(str(tmp_path / "data" / name) in error for name in named)
    assert list(tmp_path.iterdir()) == [tmp_path / "data"]


def test_edits_are_matched_by_name_whatever_their_suffix(tmp_path):
    names = "sources/anna/[1].mp4", "sources/ben/take.2.mp4", "ours/anna/[1].mov", "ours/anna/[1].json"
    for name in (*names, "ours/ben/take.2/config/overrides.yaml", "ours/ben/take.2/full.mp4", "ours/anna/[1].old.mp4"):
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_bytes(b"video")
    samples = find_samples(str(tmp_path / "sources"), {"ours": str(tmp_path / "ours")})
    assert {sample.name: Path(sample.edits["ours"]).name for sample in samples} == {
        "anna/[1]": "[1].mov",
        "ben/take.2": "full.mp4",
    }


def test_identity_is_scored_if_its_network_is_downloaded(compare, tmp_path, monkeypatch, request):
    weights = registry.entry("facenet-vggface2").path
    request.addfinalizer(weights.unlink)
    weights.touch()
    monkeypatch.setattr(identity, "load_face_network", lambda device: lambda faces: normalize(faces.mean((2, 3))))
    assert compare("talk", "steady", "flickering").code == 0
    source, steady, flickering = (row["tl_id"] for row in results(tmp_path)[1]["videos"].values())
    assert source == 1
    assert flickering < steady


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        (["talk"], "no edited video given"),
        (["talk", "missing.mp4"], "missing.mp4"),
        (["talk", "square"], "another shape"),
        (["talk", "steady/000.png"], "a single picture"),
        (["talk", "steady", "clip.start=50"], "0 of the chosen frames of talk are in all videos: steady shows 0 to 9"),
        (["talk", "steady", "edit=smile"], "nor a setting of this command"),
        (["talk", "steady", "align.face=all"], "one face is scored at a time"),
        (["talk", "steady", "--names", "a", "b"], "give each a unique name"),
        (["talk", "steady", "--wins", "steady"], "the source is one clip"),
        (["talk", "steady", "--wins", "stedy"], "did you mean steady"),
        (["talk", "steady", "steady"], "give each a unique name"),
        (["--names", "source", "--", "talk", "steady"], "other than 'source'"),
    ],
)
def test_bad_input_gives_one_error_and_no_output(compare, tmp_path, arguments, message):
    outcome = compare(*arguments)
    assert outcome.code == 1
    assert len(outcome.errors) == 1
    assert message in outcome.errors[0]
    assert not list(tmp_path.iterdir())


def test_equal_file_names_are_distinguished_by_folder():
    assert names_of(["a.mp4", "x/b.mp4"]) == ["a", "b"]
    assert names_of(["runs/1/full.mp4", "runs/2/full.mp4"]) == ["1/full.mp4", "2/full.mp4"]
    assert names_of(["edits/source.mp4"]) == ["source.mp4"]
