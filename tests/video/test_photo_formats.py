"""Photos keep their bit depth, alpha, colours and EXIF. Animations are read as videos."""

import io
import logging
import struct
from pathlib import Path

import cv2
import numpy as np
import pillow_heif
import pytest
from edited_files import CHANGE, PATCH, read, write_edited
from PIL import ExifTags, Image, ImageCms, ImageOps, PngImagePlugin
from tiny import ROOT
from videos import moving_square, read_all

from tempcons.video.image_file import image_size, read_image
from tempcons.video.profiles import srgb_profile
from tempcons.video.read import probe

pytestmark = pytest.mark.slow

FRAMES = moving_square(6)
PHOTO = FRAMES[0]
# A ramp with steps far finer than those of 8 bits.
DEEP = (np.arange(48 * 64).reshape(48, 64, 1) * 9 + [9000, 15000, 21000]).astype(np.uint16)
ORIENTATION, MAKE, GPS = ExifTags.Base.Orientation, ExifTags.Base.Make, ExifTags.IFD.GPSInfo


def difference(a: np.ndarray, b: np.ndarray) -> float:
    return float(np.abs(a.astype(int) - b).mean())


def exif_with(tags: dict) -> bytes:
    exif = Image.Exif()
    exif.update(tags)
    return exif.tobytes()


@pytest.mark.parametrize(
    ("name", "image_format", "result"),
    [
        ("a.HEIC", "HEIF", "full.jpg"),
        ("a.avif", "AVIF", "full.jpg"),
        ("a.jfif", "JPEG", "full.jpg"),
        ("heic.jpg", "HEIF", "full.jpg"),
        ("download", "JPEG", "full.jpg"),
        ("a.webp", "WEBP", "full.png"),
        ("a.tif", "TIFF", "full.png"),
    ],
)
def test_rotated_photo_in_each_format(tmp_path, name: str, image_format: str, result: str) -> None:
    options = {"exif": exif_with({ORIENTATION: 6, MAKE: "a camera"})} | ({} if "tif" in name else {"quality": 95})
    Image.fromarray(np.rot90(PHOTO)).save(tmp_path / name, image_format, **options)
    clip = read(tmp_path / name)
    assert len(clip.frames) == 1
    assert difference(clip.frames.take(0), PHOTO) < 3
    with Image.open(path := write_edited(clip)) as written:
        assert (path.name, written.size, dict(written.getexif())[MAKE]) == (result, (64, 48), "a camera")
        assert not {ORIENTATION, ExifTags.Base.StripOffsets} & set(written.getexif())


def test_a_heic_grid_is_one_photo(tmp_path) -> None:
    large = cv2.resize(PHOTO, (200, 150))
    Image.fromarray(large).save(tmp_path / "a.heic", quality=95, tile_size=64)
    assert b"grid" in (tmp_path / "a.heic").read_bytes()
    assert difference(read(tmp_path / "a.heic").frames.take(0), large) < 3


@pytest.mark.parametrize(("name", "image_format"), [("a.jpg", "MPO"), ("a.tif", "TIFF")])
def test_extra_images_in_a_photo_are_not_an_animation(tmp_path, name: str, image_format: str) -> None:
    Image.fromarray(PHOTO).save(tmp_path / name, image_format, save_all=True, append_images=[Image.new("RGB", (8, 8))])
    assert read(tmp_path / name).frames.array.shape == (1, 48, 64, 3)


@pytest.mark.parametrize(
    ("suffix", "options"),
    [("webp", {"lossless": True}), ("png", {}), ("png", {"default_image": True}), ("avif", {"quality": 95})],
)
def test_an_animation_is_a_video_with_its_times(tmp_path, suffix: str, options: dict) -> None:
    poster = [Image.new("RGB", (64, 48))] if "default_image" in options else []
    first, *others = [*poster, *map(Image.fromarray, FRAMES)]
    path = tmp_path / f"a.{suffix}"
    first.save(path, save_all=True, append_images=others, duration=[40, 40, 120, 40, 40, 40], **options)
    clip = read(path)
    assert difference(clip.frames.array, FRAMES) < 2
    np.testing.assert_array_equal(read(path, start=1, stride=2).frames.array, clip.frames.array[1::2])
    result = write_edited(clip)
    np.testing.assert_allclose(probe(result).timestamps_s, [0, 0.04, 0.08, 0.2, 0.24, 0.28], atol=1e-3)
    assert result.name == "full.mp4"
    assert difference(read_all(result)[:, *PATCH], FRAMES[:, *PATCH] + CHANGE) < 4


def test_a_transparent_animation_stays_transparent(tmp_path) -> None:
    alpha = np.broadcast_to(np.arange(64, dtype=np.uint8) * 4, (48, 64))
    first, *others = (Image.fromarray(np.dstack([frame, alpha])) for frame in FRAMES)
    first.save(tmp_path / "a.webp", save_all=True, append_images=others, duration=40, lossless=True)
    assert difference(read_all(write_edited(read(tmp_path / "a.webp")))[..., 3], alpha) < 1


def test_a_cut_out_keeps_its_alpha_and_its_untouched_pixels(tmp_path) -> None:
    source = np.dstack([PHOTO, np.broadcast_to(np.arange(0, 256, 8, dtype=np.uint8).repeat(2), (48, 64))])
    source[*PATCH, 3] = 255
    Image.fromarray(source).save(tmp_path / "a.png")
    written = np.asarray(Image.open(write_edited(read(tmp_path / "a.png"))))
    source[*PATCH, :3] += CHANGE
    np.testing.assert_array_equal(written, source)


def test_the_layer_of_a_photo(tmp_path) -> None:
    Image.fromarray(PHOTO).save(tmp_path / "a.png")
    result = write_edited(read(tmp_path / "a.png"), layer=True)
    composite = Image.alpha_composite(Image.fromarray(PHOTO).convert("RGBA"), Image.open(result.with_stem("layer")))
    assert np.abs(np.asarray(composite, int)[..., :3] - Image.open(result)).max() <= 1
    assert not np.asarray(Image.open(result.with_stem("layer")))[:, 48:].any()


@pytest.mark.parametrize("suffix", ["jpg", "heic", "png"])
@pytest.mark.parametrize("keep_location", [False, True])
def test_the_gps_position_is_dropped_unless_asked(tmp_path, caplog, suffix: str, keep_location: bool) -> None:
    taken = {ExifTags.Base.DateTimeOriginal: "2024:05:06 07:08:09"}
    exif = exif_with({GPS: {1: "N", 2: (48.0, 8.0, 0.0)}, ExifTags.IFD.Exif: taken})
    Image.fromarray(PHOTO).save(tmp_path / f"a.{suffix}", exif=exif)
    with caplog.at_level(logging.INFO):
        written = Image.open(write_edited(read(tmp_path / f"a.{suffix}"), keep_location=keep_location)).getexif()
    assert written.get_ifd(GPS) == ({1: "N", 2: (48, 8, 0)} if keep_location else {})
    assert written.get_ifd(ExifTags.IFD.Exif) == taken
    assert ("GPS position" in caplog.text) != keep_location


def linear_grey_profile() -> bytes:
    """Build a minimal ICC.1 monochrome display profile, whose tone curve is the identity."""
    header = bytearray(srgb_profile()[:128])
    header[:4] = (156).to_bytes(4)
    header[16:20] = b"GRAY"
    return bytes(header) + struct.pack(">I4sII4s8x", 1, b"kTRC", 144, 12, b"curv")


@pytest.mark.parametrize("mode", ["L", "LA", "I;16"])
def test_a_grey_profile_is_applied_and_replaced(tmp_path, mode: str) -> None:
    grey = {"L": 46, "LA": (46, 200), "I;16": 46 * 257}[mode]  # 18 % of the light, which is 118 in sRGB
    Image.new(mode, (64, 48), grey).save(tmp_path / "a.png", icc_profile=linear_grey_profile())  # type: ignore[arg-type]
    with Image.open(write_edited(read(tmp_path / "a.png"))) as written:
        assert written.info["icc_profile"][16:20] == b"RGB "
        assert np.asarray(written)[0, 0].tolist() == [118, 118, 118, *([200] if mode == "LA" else [])]


def test_a_cmyk_profile_is_applied_and_replaced(tmp_path) -> None:
    sample = ROOT.parent / "shared" / "data" / "inputs" / "photos" / "print_cmyk.jpg"
    if not sample.exists():
        pytest.skip(f"a CMYK profile is too large to make here, and {sample} is missing")
    (tmp_path / "a.jpg").write_bytes(sample.read_bytes())
    with Image.open(sample) as source, Image.open(write_edited(read(tmp_path / "a.jpg"))) as written:
        profiles = [io.BytesIO(image.info["icc_profile"]) for image in (source, written)]
        managed = np.asarray(ImageCms.profileToProfile(source, *profiles, outputMode="RGB"))
        assert difference(np.asarray(written), managed) < 1.5 < difference(np.asarray(source.convert("RGB")), managed)


@pytest.mark.parametrize(("suffix", "alpha"), [("png", False), ("png", True), ("tif", False)])
def test_a_16_bit_photo_keeps_every_bit(tmp_path, suffix: str, alpha: bool) -> None:
    source = np.dstack([DEEP, np.full((48, 64), 65535, np.uint16)]) if alpha else DEEP.copy()
    source[:8, :, 3:] = 12345
    cv2.imwrite(str(tmp_path / f"a.{suffix}"), source)
    clip = read(tmp_path / f"a.{suffix}")
    source[*PATCH, :3] += 257 * CHANGE
    np.testing.assert_array_equal(cv2.imread(str(write_edited(clip)), cv2.IMREAD_UNCHANGED), source)
    assert cv2.imread(str(write_edited(clip, keep_depth=False)), cv2.IMREAD_UNCHANGED).dtype == np.uint8


@pytest.mark.parametrize("suffix", ["heic", "avif"])
def test_a_10_bit_photo_gives_16_bits(tmp_path, suffix: str) -> None:
    path = tmp_path / f"a.{suffix}"
    if suffix == "heic":
        pillow_heif.from_bytes("RGB;16", (64, 48), DEEP.tobytes()).save(path, quality=100)
    elif not cv2.haveImageWriter(str(path)):
        pytest.skip(f"this build of OpenCV {cv2.__version__} has no AVIF codec")
    else:
        cv2.imwrite(str(path), DEEP[..., ::-1] >> 6, [cv2.IMWRITE_AVIF_DEPTH, 10, cv2.IMWRITE_AVIF_QUALITY, 99])
    written = cv2.imread(str(write_edited(read(path))), cv2.IMREAD_UNCHANGED)[..., ::-1]
    assert difference(written[32:], DEEP[32:]) < 128
    assert len(np.unique(written[32:, :, 1])) > 2 * len(np.unique(DEEP[32:, :, 1] >> 8))


def test_an_hdr_photo_is_tone_mapped(tmp_path) -> None:
    white = np.full((48, 64, 3), round(0.58 * 65535), np.uint16)  # reference white in PQ
    nclx = {"color_primaries": 9, "transfer_characteristics": 16, "matrix_coefficients": 9, "full_range_flag": 1}
    pillow_heif.from_bytes("RGB;16", (64, 48), white.tobytes()).save(tmp_path / "a.hif", quality=100, **nclx)
    assert difference(read(tmp_path / "a.hif").frames.take(0), np.array(232)) < 2


def deep_file(path: Path, orientation: int) -> Path:
    """Write ``DEEP`` with an EXIF orientation, as a PNG or as an uncompressed single-strip TIFF."""
    if path.suffix == ".png":
        png = cv2.imencode(".png", DEEP[..., ::-1])[1].tobytes()
        with path.open("wb") as file:
            file.write(png[:33])  # the signature and the header
            PngImagePlugin.putchunk(file, b"eXIf", exif_with({ORIENTATION: orientation})[6:])
            file.write(png[33:])
        return path
    tags = {256: 64, 257: 48, 258: 16, 259: 1, 262: 2, 273: 134, 274: orientation, 277: 3, 278: 48, 279: DEEP.nbytes}
    entries = b"".join(struct.pack("<HHIH2x", tag, 3, 1, value) for tag, value in tags.items())
    path.write_bytes(b"II*\0" + struct.pack("<IH", 8, len(tags)) + entries + bytes(4) + DEEP.tobytes())
    return path


@pytest.mark.parametrize("suffix", ["png", "tif"])
@pytest.mark.parametrize("orientation", range(1, 9))
def test_orientation_is_applied_to_16_bit_images(tmp_path, suffix: str, orientation: int) -> None:
    green = Image.fromarray(DEEP[..., 1])
    green.getexif()[ORIENTATION] = orientation
    expected = np.asarray(ImageOps.exif_transpose(green))
    path = deep_file(tmp_path / f"a.{suffix}", orientation)
    np.testing.assert_array_equal(read_image(path, deep=True)[..., 1], expected)
    assert image_size(path) == expected.shape
