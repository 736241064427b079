"""Painted frames as image editors return them, and whom the paint lands on."""

import struct

import cv2
import numpy as np
import pytest
from brushes import BLUE, LEFT_CHEEK, colour_at, dot
from PIL import Image
from videos import demo_clip, encode, read_all

import tempcons
from tempcons.faces import mesh
from tempcons.faces.raster import fill_polygon
from tempcons.studio.filters.settings import ApplySettings
from tempcons.studio.keyframes.footage import Footage
from tempcons.video.profiles import srgb_profile
from tempcons.video.read import probe, read_pyav

pytestmark = pytest.mark.slow

PAINTED = 2


def canvas(clip, position=PAINTED):
    footage = Footage.open(clip, ApplySettings())
    return footage.clip.frames.take(position), list(footage.heads())[position][0]


@pytest.fixture(scope="module")
def clip(tmp_path_factory):
    frames = np.stack(list(read_pyav(probe(demo_clip()), range(0, 32, 8))))
    return encode(tmp_path_factory.mktemp("clip") / "talk.mp4", frames)


def paint(folder, clip, picture, **tags):
    Image.fromarray(picture).save(folder / "painted.png", **tags)
    return tempcons.paint(clip, folder / "painted.png", f"output.root={folder}", "render.lossless=true")


def bgr_profile():
    """Return sRGB with the red and the blue primary exchanged."""
    profile = srgb_profile()
    end = 132 + 12 * struct.unpack_from(">I", profile, 128)[0]
    return profile[:end].replace(b"rXYZ", b"_XYZ").replace(b"bXYZ", b"rXYZ").replace(b"_XYZ", b"bXYZ") + profile[end:]


@pytest.mark.parametrize(
    "kind", ["cropped", "cropped aside and enlarged", "padded", "cut out", "cut out and trimmed", "profile"]
)
def test_only_the_paint_is_applied(tmp_path, clip, kind):
    frame, head = canvas(clip)
    picture = dot(frame, head, LEFT_CHEEK)
    alpha = dot(np.zeros(frame.shape[:2], np.uint8), head, mesh.NOSE_BRIDGE, 255, 2.0)
    cutout = np.dstack([picture * (alpha > 0)[..., None], alpha])
    returned = {
        "cropped": picture[:, 140:500],
        "cropped aside and enlarged": cv2.resize(picture[20:320, 210:510], (512, 512), interpolation=cv2.INTER_CUBIC),
        "padded": np.pad(picture, [(140, 140), (0, 0), (0, 0)]),
        "cut out": cutout,
        "cut out and trimmed": cutout[:, 180:460],
        "profile": picture[..., ::-1],
    }
    painted = paint(tmp_path, clip, returned[kind], icc_profile=bgr_profile() if kind == "profile" else None)
    result = read_all(painted.result)
    assert painted.frame_ids == (PAINTED,)
    assert not painted.left_out
    assert colour_at(result[PAINTED], head, LEFT_CHEEK) == pytest.approx(BLUE, abs=8)
    elsewhere = dot(np.zeros_like(alpha), head, LEFT_CHEEK, 255, 0.4) == 0
    assert np.abs(result.astype(int) - read_all(clip))[:, elsewhere].max() <= 8


def test_a_photos_frame_keeps_its_profile_and_paint_is_converted_to_it(tmp_path, clip):
    frame, head = canvas(clip)
    Image.fromarray(frame).save(tmp_path / "me.png", icc_profile=bgr_profile())
    [path] = tempcons.frame(tmp_path / "me.png", f"output.root={tmp_path}")
    assert Image.open(path).info["icc_profile"] == bgr_profile()
    layer = dot(np.zeros((*frame.shape[:2], 4), np.uint8), head, LEFT_CHEEK, (*BLUE, 255))
    result = np.asarray(Image.open(paint(tmp_path, tmp_path / "me.png", layer, icc_profile=srgb_profile()).result))
    assert colour_at(result, head, LEFT_CHEEK) == pytest.approx(BLUE[::-1], abs=8)


@pytest.mark.parametrize("opacity", [0.85, 1])
def test_make_up_may_cover_all_but_eyes_and_lips(tmp_path, clip, opacity):
    frame, head = canvas(clip)
    parts = mesh.OUTLINE, mesh.LEFT_EYE, mesh.RIGHT_EYE, mesh.OUTER_LIPS
    face, *free = (fill_polygon(head.points[part], frame.shape[:2]) for part in parts)
    picture = np.rint(frame + opacity * (face - sum(free))[..., None] * (245.0 - frame)).astype(np.uint8)
    result = read_all(paint(tmp_path, clip, picture).result)[PAINTED]
    assert colour_at(result, head, LEFT_CHEEK) == pytest.approx(colour_at(picture, head, LEFT_CHEEK), abs=10)


@pytest.mark.parametrize(("position", "scenes", "others"), [(5, [0, 1, 0], "0-3, 8-11"), (9, [1, 0, 1], "4-7")])
def test_paint_stays_on_its_person_across_cuts(tmp_path, clip, caplog, position, scenes, others):
    man = read_all(clip)
    video = encode(tmp_path / "cuts.mp4", np.concatenate([man, man[:, :, ::-1, ::-1], np.roll(man, 30, 2)]))
    result = read_all(paint(tmp_path, video, dot(*canvas(video, position), LEFT_CHEEK, (0, 255, 0))).result)
    assert (result != read_all(video)).any((1, 2, 3)).tolist() == np.repeat(scenes, 4).tolist()
    assert f"frames {others} of cuts.mp4" in caplog.text
