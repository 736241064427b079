"""A photo: one frame in, one picture out."""

import json

import numpy as np
import pytest
from command_line import train
from PIL import Image, ImageOps
from tiny_assets import random_weights
from tiny_family import face_frames

from tempcons.base.runtime.latest import leads_to_run
from tempcons.video.encode import COMMENT

pytestmark = pytest.mark.slow

PROFILE = b"a colour profile"
SIDEWAYS_EXIF, CAMERA = {0x0112: 6, 0x010F: "a camera"}, 0x010F


@pytest.mark.parametrize("name", ["me.jpg", "me.PNG"])
def test_a_photo_gives_one_picture(tmp_path, capsys, name):
    [frame], points = face_frames(1, (96, 128))
    exif = Image.Exif()
    exif.update(SIDEWAYS_EXIF)
    metadata = {"exif": exif, "icc_profile": PROFILE, "quality": 98}
    Image.fromarray(frame).transpose(Image.Transpose.ROTATE_90).save(tmp_path / name, **metadata)
    np.save(tmp_path / "points.npy", points)
    paths = [f"output.root={tmp_path}/outputs", f"output.cache={tmp_path}/cache"]
    settings = [f"clip.path={tmp_path}/{name}", f"align.landmarks_path={tmp_path}/points.npy", "logger.wandb=disabled"]
    edit = ["edit=beard", "edit.strength=4"]  # strong enough for a random direction to exceed JPEG noise
    with random_weights(tmp_path / "weights"):
        ended = train([*settings, *paths, *edit, "inversion=encoder", "trainer=cpu"], capsys)
    assert ended.code == 0, ended.err
    assert "is a photo" in next((tmp_path / "outputs" / "latest").glob("*.log")).read_text(encoding="utf-8")
    latest = tmp_path / "outputs" / "latest"
    assert leads_to_run(latest), "the next run wouldn't be the latest"
    weights = json.loads((latest / "manifest.json").read_text(encoding="utf-8"))["weights"]
    assert weights
    assert all(network["licence"] for network in weights)
    [path] = latest.glob("full.*")
    assert path.suffix == name[2:].lower()
    assert f"{path.name}\n" in ended.out
    with Image.open(path) as picture, Image.open(tmp_path / name) as source:
        changed = np.abs(np.asarray(picture, float) - ImageOps.exif_transpose(source)).max(2) > 30
        assert picture.size == (128, 96)
        assert changed.any()
        assert not changed[:, 80:].any()
        assert picture.getexif()[CAMERA] == "a camera"
        assert 0x0112 not in picture.getexif()
        assert picture.info["icc_profile"] == PROFILE
        assert COMMENT in str(picture.info.get("comment", picture.info.get("Comment")))
