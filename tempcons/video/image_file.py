"""One image file: its format, size and bit depth, and its pixels as RGB."""

import logging
import struct
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path
from threading import Lock

import cv2
import numpy as np
import pillow_heif
from PIL import ExifTags, Image, ImageOps, UnidentifiedImageError

from tempcons.errors import InputError
from tempcons.video.colour import HDR
from tempcons.video.limits import MAX_PHOTO_PIXELS, check_photo_size
from tempcons.video.profiles import deep_grey_to_srgb, to_rgb
from tempcons.video.shown import UPRIGHT, Orientation
from tempcons.video.tone_map import tone_map

log = logging.getLogger(__name__)

# What Pillow and libheif raise for a file that they can't decode.
DECODER_ERRORS = (OSError, SyntaxError, ValueError, EOFError, RuntimeError, struct.error)
TIFF_SIGNATURES = (b"II*\0", b"MM\0*", b"II+\0", b"MM\0+")
HEADER_BYTES = 2**16
# By EXIF's number less one: swap the axes, mirror x, mirror y.
ORIENTATIONS = [Orientation(*(bit == "1" for bit in bits)) for bits in "000 010 011 001 100 110 111 101".split()]  # noqa: SIM905
SAME_INTENSITY = 2  # of 255, mean, between two decoders

pillow_heif.register_heif_opener(thumbnails=False, depth_images=False, aux_images=False)
if Image.MAX_IMAGE_PIXELS is not None:  # Pillow's own limit is below a phone's photos
    Image.MAX_IMAGE_PIXELS = max(Image.MAX_IMAGE_PIXELS, MAX_PHOTO_PIXELS)
_limit_lock = Lock()


def open_header(path: Path, formats: Sequence[str] | None = None) -> Image.Image:
    """``Image.open`` for an image of any size, so that a refusal can name it; no pixels are decoded."""
    with _limit_lock:
        limit, Image.MAX_IMAGE_PIXELS = Image.MAX_IMAGE_PIXELS, None
        try:
            return Image.open(path, formats=None if formats is None else list(formats))
        finally:
            Image.MAX_IMAGE_PIXELS = limit


@contextmanager
def open_image(path: Path) -> Iterator[Image.Image]:
    """An image file.

    Raises:
        InputError: it is too large, of a kind that can't be read, or turns out to be damaged inside the context.
    """
    if not path.is_file():
        raise InputError("clip", f"{path} is a folder, a pipe or a broken link", "remove it")
    try:
        with open_header(path) as image:
            check_photo_size(path, image.height, image.width)
            if image.mode == "F":
                raise InputError("clip", f"{path} has floating-point pixels", "export it with 8 or 16 bits")
            yield image
    except PermissionError as error:
        raise InputError("clip", f"{path} may not be read", "check its permissions") from error
    except DECODER_ERRORS as error:
        if isinstance(error, UnidentifiedImageError) and _header(path).startswith(TIFF_SIGNATURES):
            finding = f"{path} is a TIFF that can't be read: floating-point, with extra channels, or cut short"
            raise InputError("clip", finding, "export it as RGB with 8 or 16 bits") from error
        raise InputError("clip", f"{path} is damaged or not an image", "copy it again or remove it") from error


def image_size(path: Path) -> tuple[int, int]:
    """(H, W) as shown."""
    with open_image(path) as image:
        # Pillow reports the size of a TIFF as shown already.
        return (UPRIGHT if image.format == "TIFF" else _orientation(image)).size(image.height, image.width)


def image_depth(path: Path) -> int:
    """Bits per channel, from the header."""
    with open_image(path) as image:
        if image.mode.startswith("I"):
            return 16
        if image.format == "PNG":
            return max(8, _header(path)[24])
        if image.format == "TIFF":
            return max(8, int(np.max(image.getexif().get(ExifTags.Base.BitsPerSample, 8))))
        if image.format == "AVIF":  # the flags high_bitdepth and twelve_bit of the AV1 configuration box
            flags = int.from_bytes(_header(path).partition(b"av1C")[2][2:3])
            return 8 if not flags & 0x40 else 12 if flags & 0x20 else 10
        return image.info.get("bit_depth", 8)


def read_image(path: Path, deep: bool = False) -> np.ndarray:
    """(H, W, 3) uint8 RGB, or (H, W, 4) if the image has alpha, turned as its EXIF says.

    Args:
        deep: return uint16, with all the bits that the file has.

    Raises:
        InputError: see :func:`open_image`.
    """
    with open_image(path) as image:
        nclx = image.info.get("nclx_profile", {})
        if nclx.get("transfer_characteristics") in HDR:
            return tone_map(_read_heif(path), nclx["transfer_characteristics"], nclx["color_primaries"], deep)
        orientation = UPRIGHT if image.format == "TIFF" else _orientation(image)  # libtiff's readers turn it
        ImageOps.exif_transpose(image, in_place=True)
        if image.mode.startswith("I"):  # 16-bit grey, which Pillow would clip at 255
            grey = deep_grey_to_srgb(np.asarray(image).astype(np.uint16), image.info.get("icc_profile"))
            return np.dstack([grey if deep else (grey >> 8).astype(np.uint8)] * 3)
        pixels = np.asarray(to_rgb(image))
        if not deep:
            return pixels
        if (depth := image_depth(path)) > 8:
            precise = _read_heif(path) if image.format == "HEIF" else _read_opencv(path, depth, orientation)
            if precise is not None and _is_same_picture(precise, pixels):
                return precise
            log.warning("clip: %s has %d bits per channel, in a form of which only 8 can be read", path.name, depth)
        return pixels.astype(np.uint16) * 257


def _header(path: Path) -> bytes:
    with path.open("rb") as file:
        return file.read(HEADER_BYTES)


def _orientation(image: Image.Image) -> Orientation:
    number = image.getexif().get(ExifTags.Base.Orientation, 1)
    return ORIENTATIONS[number - 1] if number in range(1, 9) else UPRIGHT


def _read_heif(path: Path) -> np.ndarray:
    """(H, W, 3 or 4) uint16, upright."""
    pixels = np.array(pillow_heif.open_heif(path, convert_hdr_to_8bit=False))
    pixels = np.dstack([pixels] * 3) if pixels.ndim == 2 else pixels
    return pixels if pixels.dtype == np.uint16 else pixels.astype(np.uint16) * 257


def _read_opencv(path: Path, depth: int, orientation: Orientation) -> np.ndarray | None:
    """(H, W, 3 or 4) uint16 of a PNG, TIFF or AVIF, of which Pillow reads 8 bits; None if OpenCV can't either."""
    pixels = cv2.imdecode(np.fromfile(path, np.uint8), cv2.IMREAD_UNCHANGED)
    if pixels is None or pixels.dtype != np.uint16 or pixels.ndim != 3:
        return None
    if depth < 16:
        pixels = np.rint(pixels * np.float32(65535 / (2**depth - 1))).astype(np.uint16)
    return orientation.apply(pixels[..., [2, 1, 0, 3][: pixels.shape[2]]])


def _is_same_picture(deep: np.ndarray, pixels: np.ndarray) -> bool:
    """Whether a second decoder gives the same picture: not so for CMYK, or where it applies no profile."""
    return deep.shape == pixels.shape and np.abs(deep[::7, ::7] / 257 - pixels[::7, ::7]).mean() < SAME_INTENSITY
