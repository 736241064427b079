"""Transparent sources, and the edit as an RGBA layer."""

from dataclasses import replace
from pathlib import Path

import numpy as np
import pytest
from PIL import Image
from videos import encode, moving_square

from tempcons.base.cache import Cache
from tempcons.base.frames import Frames
from tempcons.video.clip import ClipConfig, read_clip
from tempcons.video.output import RenderConfig, Targets, write_full
from tempcons.video.read import probe, read_pyav
from tempcons.video.transparency import change_layers
from tempcons.video.write import VideoSettings, write_video

FRAMES = moving_square(8)
ALPHA = np.zeros((48, 64), np.uint8)
ALPHA[8:40, 16:48] = 255
CUT_OUT = np.concatenate([FRAMES, np.broadcast_to(ALPHA[..., None], (8, 48, 64, 1))], axis=3)
ON_GREY = np.where(ALPHA[..., None] > 0, FRAMES, 128)


def images(path: Path) -> Path:
    path.mkdir()
    for t, frame in enumerate(CUT_OUT):
        Image.fromarray(frame).save(path / f"{t}.png")
    return path


@pytest.mark.parametrize(
    ("name", "lossless", "result"),
    [
        ("a.webm", False, "full.webm"),
        ("a.mov", False, "full.mov"),
        ("a.webm", True, "full.mov"),
        ("a", False, "full.mov"),
    ],
)
def test_a_transparent_clip_stays_transparent(tmp_path, name: str, lossless: bool, result: str) -> None:
    path = tmp_path / name
    source = write_video(path, iter(CUT_OUT), VideoSettings(25, crf=4)) if path.suffix else images(path)
    clip = read_clip(ClipConfig(str(source)), Cache(tmp_path / "cache"))
    assert clip.has_alpha
    assert np.abs(clip.frames.array.astype(int) - ON_GREY).mean() < 3
    edited = replace(clip, frames=Frames(np.ascontiguousarray(clip.frames.array[..., ::-1])))
    path = write_full(Targets(tmp_path / "out"), edited, clip, RenderConfig(False, lossless, 4), "smile")["full"]
    assert path.name == result
    decoded = np.stack(list(read_pyav(probe(path), range(8)))).astype(int)
    assert np.abs(decoded[..., 3] - ALPHA).mean() < 2
    assert np.abs(decoded - CUT_OUT[..., [2, 1, 0, 3]])[:, 12:36, 20:44].mean() < 4


def test_opaque_alpha_channel_is_not_transparency(tmp_path) -> None:
    source = encode(tmp_path / "a.mov", FRAMES, codec="png", pixel_format="rgba")
    assert probe(source).has_alpha
    assert not read_clip(ClipConfig(str(source)), Cache(tmp_path / "cache")).has_alpha


def test_a_layer_turns_the_source_into_the_result(tmp_path) -> None:
    random = np.random.default_rng(0)
    before = random.integers(0, 256, (2, 48, 64, 3), dtype=np.uint8)
    after = before.copy()
    after[:, 10:30, 20:40] = random.integers(0, 256, (2, 20, 20, 3))
    after[:, 30:34, 20:40] ^= 1  # like the soft border of a face
    layers = np.stack(list(change_layers(before, after)))
    opacity = layers[..., 3:] / 255
    assert np.abs(opacity * layers[..., :3] + (1 - opacity) * before - after).max() <= 1
    assert (layers[:, 12:28, 22:38, 3] == 255).all()  # without holes
    assert not layers[:, :, 50:].any()
    assert not layers[:, 44:].any()


def test_the_layer_is_prores_with_alpha(tmp_path) -> None:
    clip = read_clip(ClipConfig(str(encode(tmp_path / "a.mp4", FRAMES, sound_s=0.3))), Cache(tmp_path / "cache"))
    edited = clip.frames.array.copy()
    edited[:, 10:20, 10:20] = 250
    config = RenderConfig(label=False, lossless=False, crf=16, layer=True)
    path = write_full(Targets(tmp_path), replace(clip, frames=Frames(edited)), clip, config, "smile")["layer"]
    video = probe(path)
    assert (path.name, video.has_alpha, video.has_audio, len(video)) == ("layer.mov", True, False, 8)
    layers = np.stack(list(read_pyav(video, range(8)))).astype(float)
    opacity = layers[..., 3:] / 255
    assert np.abs(opacity * layers[..., :3] + (1 - opacity) * clip.frames.array - edited).mean() < 1
    assert layers[:, 12:18, 12:18, 3].min() > 250
    assert layers[:, 30:, 40:, 3].max() == 0
