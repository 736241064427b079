"""Several people in one run: everybody gets the edit, or each gets their own."""

from collections.abc import Iterator
from pathlib import Path

import cv2
import numpy as np
import pytest
from composed import parsed
from PIL import Image
from shared_work import share_families
from tiny_assets import random_weights
from videos import demo_clip, encode, read_all

from tempcons.errors import ConfigError
from tempcons.run import pipeline
from tempcons.video.read import probe, read_pyav

pytestmark = pytest.mark.slow

WIDTH = 180


@pytest.fixture(scope="module")
def folder(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Path]:
    root = tmp_path_factory.mktemp("people")
    frames = [cv2.resize(frame[:, 140:500], (WIDTH, WIDTH)) for frame in read_pyav(probe(demo_clip()), range(2))]
    smaller = np.pad([cv2.resize(frame, (140, 140)) for frame in frames], [(0, 0), (20, 20), (20, 20), (0, 0)], "edge")
    encode(root / "talk.mp4", np.concatenate([frames, smaller], axis=2))
    with random_weights(root / "weights"), pytest.MonkeyPatch.context() as patch:
        share_families(patch)
        yield root


def run(folder: Path, *settings: str) -> Path:
    """Run the pipeline and return its output folder."""
    config = parsed(
        f"clip.path={folder}/talk.mp4",
        f"output.root={folder}/outputs",
        f"output.cache={folder}/cache",
        "clip.reader=pyav",  # as read_all
        "inversion=encoder",
        "phase1.epochs=1",
        "phase1.steps=1",
        "phase2.steps=1",
        "metrics.every_epochs=0",
        "align.on_missing=keep_original",
        "render.lossless=true",
        "trainer=cpu",
        "logger.wandb=disabled",
        *settings,
    )
    output = folder / "outputs" / str(len(list(folder.glob("outputs/*"))))
    pipeline.run_pipeline(config, output)
    return output


def difference(folder: Path, *settings: str) -> np.ndarray:
    """Return the difference (T, H, W, 3) between the edited video and the source."""
    return read_all(run(folder, *settings) / "full.mp4").astype(int) - read_all(folder / "talk.mp4")


def test_each_person_gets_their_own_edit(folder) -> None:
    left = difference(folder, "edit=smile", "align.face=0")
    right = difference(folder, "edit=older", "align.face=1")
    assert left[:, :, :WIDTH].any()
    assert not left[:, :, WIDTH:].any()
    assert right[:, :, WIDTH:].any()
    assert not right[:, :, :WIDTH].any()
    np.testing.assert_array_equal(difference(folder, "people=[smile,older]"), left + right)
    np.testing.assert_array_equal(difference(folder, "people=[older@270x90,smile@90x90]"), left + right)


def test_everybody_gets_the_edit(folder) -> None:
    changed = difference(folder, "edit=smile", "align.face=all").any((0, 1, 3))
    assert changed[:WIDTH].any()
    assert changed[WIDTH:].any()


@pytest.mark.parametrize("who", [["people=[smile,older]"], ["edit=smile", "align.face=all"]], ids=["each", "all"])
def test_all_people_in_a_photo_are_edited(folder, who) -> None:
    source = read_all(folder / "talk.mp4")[0]
    Image.fromarray(source).save(folder / "group.png")
    picture = run(folder, f"clip.path={folder}/group.png", *who) / "full.png"
    changed = (np.asarray(Image.open(picture)) != source).any((0, 2))
    assert changed[:WIDTH].any()
    assert changed[WIDTH:].any()


@pytest.mark.parametrize(
    ("settings", "message"),
    [
        (["people=[smile,oldr]"], "no edit 'oldr'; did you mean older"),
        (["people=[smile@left]"], "people: 'smile@left'; write smile"),
        (["people=smile"], "give a list"),
        (["people=[smile]", "phase=direct"], "phase=full"),
        (["align.face=all", "phase=both"], "phase=full"),
    ],
)
def test_invalid_people_settings_are_rejected(settings: list[str], message: str) -> None:
    with pytest.raises(ConfigError, match=message):
        parsed(*settings)
