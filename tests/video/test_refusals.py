"""Inputs that are too large or not a clip are rejected with a specific error, before pixels are decoded."""

import struct
import zlib
from pathlib import Path

import cv2
import numpy as np
import pytest
from edited_files import read
from PIL import Image
from videos import encode, moving_square

from tempcons.errors import InputError
from tempcons.video import limits
from tempcons.video.image_file import image_size

FRAMES = moving_square(6)


def png_header(path: Path, width: int, height: int) -> Path:
    """Write a PNG whose header has this size. Its pixels can't be decoded."""
    Image.new("L", (1, 1)).save(path, exif=b"II*\0\x08\0\0\0\0\0\0\0\0\0")
    data = bytearray(path.read_bytes())
    data[16:24] = struct.pack(">II", width, height)
    data[29:33] = struct.pack(">I", zlib.crc32(data[12:29]))
    path.write_bytes(data)
    return path


@pytest.fixture
def folder(tmp_path) -> Path:
    (tmp_path / "my files").mkdir()
    return tmp_path / "my files"


@pytest.mark.filterwarnings("error")
def test_the_limit_for_photos_is_above_a_phones_200_megapixels(tmp_path) -> None:
    assert image_size(png_header(tmp_path / "phone.png", 16320, 12240)) == (12240, 16320)
    with pytest.raises(InputError, match=r"too large: 30000x30000 is 900,000,000 pixels; .* photo is 250,000,000"):
        read(png_header(tmp_path / "a.png", 30000, 30000))
    with pytest.raises(InputError, match=r"too large: 40000x10 .* 32,000 a side"):
        read(png_header(tmp_path / "a.png", 40000, 10))


def test_the_limit_for_frames_is_above_8k(tmp_path, folder) -> None:
    limits.check_frame_size(tmp_path, 4320, 8192)
    (tmp_path / "a.y4m").write_bytes(b"YUV4MPEG2 W16000 H16000 F25:1 C420jpeg\nFRAME\n")
    for index in range(2):
        png_header(folder / f"{index}.png", 16000, 15000)
    for source in (tmp_path / "a.y4m", folder):
        with pytest.raises(InputError, match=r"too large: 16000x1[56]000 .* video frame is 67,108,864 pixels"):
            read(source)


def test_growing_frames_and_animations_beyond_the_limit_are_rejected(tmp_path, monkeypatch) -> None:
    parts = [encode(tmp_path / f"{index}.h264", moving_square(60, 48, width)) for index, width in enumerate((32, 64))]
    (tmp_path / "grows.h264").write_bytes(parts[0].read_bytes() + parts[1].read_bytes())
    first, *others = map(Image.fromarray, FRAMES)
    first.save(tmp_path / "a.webp", save_all=True, append_images=others)
    monkeypatch.setattr(limits, "MAX_FRAME_PIXELS", 48 * 32)
    for name in ("grows.h264", "a.webp"):
        with pytest.raises(InputError, match="too large: 64x48"):
            read(tmp_path / name)


def test_too_many_files(folder, monkeypatch) -> None:
    monkeypatch.setattr("tempcons.video.images.MAX_FOLDER_FILES", 10)
    for index in range(11):
        (folder / f"{index}.png").touch()
    with pytest.raises(InputError, match="too many files: the limit for a folder is 10"):
        read(folder)


def test_unsupported_files_are_not_reported_as_damaged(tmp_path) -> None:
    cv2.imwrite(str(tmp_path / "rgb.tif"), FRAMES[0].astype(np.float32), [cv2.IMWRITE_TIFF_COMPRESSION, 1])
    Image.new("F", (8, 8)).save(tmp_path / "grey.tif")
    Image.new("RGB", (8, 8)).save(tmp_path / "a.dng", "TIFF")
    for name, cause in {"rgb.tif": "floating-point", "grey.tif": "floating-point", "a.dng": "camera raw"}.items():
        with pytest.raises(InputError, match=cause) as refusal:
            read(tmp_path / name)
        assert "is damaged" not in str(refusal.value)


def scene(seed: int) -> np.ndarray:
    coarse = np.random.default_rng(seed).integers(60, 160, (3, 4, 3), dtype=np.uint8)
    return cv2.resize(coarse, (160, 90), interpolation=cv2.INTER_CUBIC)


def test_separate_photos_are_rejected_unless_fps_is_given(folder) -> None:
    for index in range(3):
        Image.fromarray(scene(index)).save(folder / f"IMG_100{index}.jpg")
    with pytest.raises(
        InputError, match=r"separate photos .* for f in '.*/my files'/\*; do tempcons clip.path=\"\$f\""
    ):
        read(folder)
    assert len(read(folder, fps=2).frames) == 3


def test_frames_with_flicker_motion_and_a_cut_are_a_clip(folder) -> None:
    for index in range(6):
        frame = np.roll(scene(index // 3), 3 * index, axis=1) + np.uint8(50 * (index % 2))
        Image.fromarray(frame).save(folder / f"{index}.png")
    encode(folder / "preview.mp4", FRAMES)
    assert len(read(folder).frames) == 6


def test_mixed_portrait_and_landscape_photos_suggest_a_shell_loop(folder) -> None:
    Image.fromarray(scene(0)).save(folder / "1.png")
    Image.fromarray(np.rot90(scene(0))).save(folder / "2.png")
    with pytest.raises(InputError, match=r"1\.png is 160x90, 2\.png is 90x160; .* for f in"):
        read(folder, fps=25)


def test_folder_of_videos_is_rejected(folder) -> None:
    for name in ("a.mp4", "b.MOV"):
        encode(folder / name, FRAMES)
        Image.fromarray(FRAMES[0]).save((folder / name).with_suffix(".jpg"))
    with pytest.raises(InputError, match=r"holds videos \(a\.mp4, b\.MOV\).* tempcons -m 'clip.path="):
        read(folder)
