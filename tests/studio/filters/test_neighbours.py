"""An edit stays on its own head, and several people are edited in one pass."""

import subprocess
import sys

import numpy as np
import pytest
from brushes import shared_clip
from composed import parsed
from tiny import ROOT
from two_heads import TWINS_MIDDLE, TWINS_PLACES, dyed, twins
from videos import encode, read_all

import tempcons
from tempcons.base.cache import Cache
from tempcons.compositing.replacement.regions import occlusion_mask
from tempcons.errors import ConfigError
from tempcons.faces.align import track_face
from tempcons.faces.crop import source_to_crop, transform
from tempcons.studio.filters import apply
from tempcons.video.clip import ClipConfig, open_clip
from tempcons.video.read import probe, read_pyav

pytestmark = pytest.mark.slow

BORDER = 12  # px on each side of the column where two heads meet, which may go to either


def side_by_side(left, left_columns, right, right_columns):
    parts = [
        np.stack(list(read_pyav(probe(shared_clip(f"people/{name}.mp4")), range(3))))[:, :, columns]
        for name, columns in ((left, left_columns), (right, right_columns))
    ]
    return np.concatenate(parts, axis=2)


# The frames, the column at which the heads meet, and a pixel on each face.
PAIRS = {
    "twins": lambda: (twins(3), TWINS_MIDDLE, TWINS_PLACES),
    "close heads": lambda: (read_all(shared_clip("inputs/defaults/close_heads.mp4")), 376, ("240x260", "510x260")),
    "long hair": lambda: (
        side_by_side("turn_long_hair", slice(430), "fringe", slice(120, None)),
        430,
        ("260x220", "570x300"),
    ),
    "a gap": lambda: (
        side_by_side("locs_grimace", slice(440), "phone_at_cheek", slice(100, None)),
        440,
        ("260x260", "580x260"),
    ),
}


def applied(filters, clip):
    [outcome] = tempcons.apply(filters, clip, f"output.root={clip.parent}", "render.lossless=true")
    assert outcome.error is None
    return read_all(outcome.result)


@pytest.mark.parametrize("pair", PAIRS)
def test_each_colour_stays_on_its_own_head(pair, tmp_path):
    frames, middle, (left, right) = PAIRS[pair]()
    clip = encode(tmp_path / "two.mp4", frames)
    source = read_all(clip)
    on_left, on_right = np.s_[:, :, : middle - BORDER], np.s_[:, :, middle + BORDER :]
    blue_alone = dyed(applied([f"hair:blue@{left}"], clip), source, "blue")
    red_alone = dyed(applied([f"hair:#e01010@{right}"], clip), source, "red")
    both = applied([f"hair:blue@{left}", f"hair:#e01010@{right}"], clip)
    for colour, alone, own, other in ("blue", blue_alone, on_left, on_right), ("red", red_alone, on_right, on_left):
        together = dyed(both, source, colour)
        assert alone[own].sum((1, 2)).min() > 2000
        assert max(alone[other].sum(), together[other].sum()) < 0.01 * alone[own].sum()
        assert (alone & together)[own].sum() > 0.95 * alone[own].sum()


@pytest.mark.parametrize("name", ["tan", "older", "smooth", "beard"])
def test_other_filters_leave_the_neighbour_alone(name, tmp_path):
    clip = encode(tmp_path / "two.mp4", twins(2))
    is_changed = np.abs(applied([f"{name}@{TWINS_PLACES[0]}"], clip).astype(int) - read_all(clip)).max(3) > 3
    assert is_changed[:, :, :TWINS_MIDDLE].sum() > 200
    assert not is_changed[:, :, TWINS_MIDDLE + BORDER :].any()


def test_the_neighbour_occludes_a_replacement_or_a_style(tmp_path):
    clip = open_clip(ClipConfig(str(encode(tmp_path / "two.mp4", twins(2)))))
    config = parsed("align.face_box=[119,179,121,181]").align
    geometry = track_face(clip, config, 256, Cache(tmp_path / "cache"))
    cheeks = np.array([[TWINS_MIDDLE - 35, 200], [TWINS_MIDDLE + 35, 200]])
    x, y = transform(source_to_crop(geometry.aligned.quads[0], 256), cheeks).astype(int).T
    assert occlusion_mask(geometry, 0, 256)[y, x].tolist() == pytest.approx([0, 1], abs=0.02)


def test_two_people_are_encoded_once(tmp_path, monkeypatch):
    written = []
    write_edited = apply.write_edited
    monkeypatch.setattr(apply, "write_edited", lambda *arguments: written.append(1) or write_edited(*arguments))
    clip = encode(tmp_path / "two.mp4", twins(2))
    first = applied([f"sunglasses@{TWINS_PLACES[0]}", f"beard@{TWINS_PLACES[1]}"], clip)
    assert len(written) == 1
    swapped = applied([f"sunglasses@{TWINS_PLACES[1]}", f"beard@{TWINS_PLACES[0]}"], clip)
    assert (first != swapped).any(), "the places belong to what a finished result was made with"


def test_the_command_takes_a_place_for_each_filter_without_torch(tmp_path):
    clip = encode(tmp_path / "two.mp4", twins(2))
    arguments = [f"blue hair@{TWINS_PLACES[0]}", f"beard@{TWINS_PLACES[1]}", str(clip), f"output.root={tmp_path}"]
    code = "import sys, tempcons.__main__ as m; m.main(); assert 'torch' not in sys.modules"
    subprocess.run([sys.executable, "-c", code, "apply", *arguments], cwd=ROOT, check=True)
    assert [path.name for path in (tmp_path / "applied").glob("*.mp4")] == ["two_hair_blue+beard.mp4"]


def test_a_place_is_needed_for_all_filters_or_none_and_must_have_a_face(tmp_path):
    clip = encode(tmp_path / "two.mp4", twins(2))
    with pytest.raises(ConfigError, match="beard has no place"):
        tempcons.apply(["beard", "glasses@120x180"], clip)
    [outcome] = tempcons.apply(["beard@120x180", "glasses@5x5"], clip, f"output.root={tmp_path}")
    assert "shows no face for" in str(outcome.error)
    assert not list((tmp_path / "applied").glob("*.mp4"))
