"""Read a single image file: its format, size, bit depth and RGB pixels."""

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

from tempcons.errors import InputError, UnreadableFileError
from tempcons.video.colour import HDR
from tempcons.video.display import UPRIGHT, Orientation
from tempcons.video.limits import MAX_PHOTO_PIXELS, check_frame_size
from tempcons.video.profiles import deep_grey_to_srgb, rgb_profile, to_rgb
from tempcons.video.tone_map import tone_map

log = logging.getLogger(__name__)

# What Pillow and libheif raise for a file that they can't decode.
DECODER_ERRORS = (OSError, SyntaxError, ValueError, EOFError, RuntimeError, struct.error)
TIFF_SIGNATURES = (b"II*\0", b"MM\0*", b"II+\0", b"MM\0+")
HEADER_BYTES = 2**16
# Indexed by the EXIF orientation minus 1. The bits mean: swap the axes, flip x, flip y.
ORIENTATIONS = [Orientation(*(bit == "1" for bit in bits)) for bits in "000 010 011 001 100 110 111 101".split()]  # noqa: SIM905
DECODER_TOLERANCE = 2  # mean absolute difference (0 to 255) up to which two decoders agree

pillow_heif.register_heif_opener(thumbnails=False, depth_images=False, aux_images=False)
if Image.MAX_IMAGE_PIXELS is not None:  # Pillow's own limit is below a phone's photos
    Image.MAX_IMAGE_PIXELS = max(Image.MAX_IMAGE_PIXELS, MAX_PHOTO_PIXELS)
_limit_lock = Lock()


def open_header(path: Path, formats: Sequence[str] | None = None) -> Image.Image:
    """Call ``Image.open`` without Pillow's size limit, so that errors can state the size. No pixels are decoded."""
    with _limit_lock:
        limit = Image.MAX_IMAGE_PIXELS
        Image.MAX_IMAGE_PIXELS = None
        try:
            return Image.open(path, formats=None if formats is None else list(formats))
        finally:
            Image.MAX_IMAGE_PIXELS = limit


@contextmanager
def open_image(path: Path) -> Iterator[Image.Image]:
    """Open an image file, and turn decoder errors into InputError.

    Raises:
        InputError: it is too large, has an unsupported format, or turns out to be damaged inside the context.
    """
    if not path.is_file():
        raise InputError("clip", f"{path} is a folder, a pipe or a broken link", "remove it")
    try:
        with open_header(path) as image:
            check_frame_size(path, image.height, image.width, is_photo=True)
            if image.mode == "F":
                raise InputError("clip", f"{path} has floating-point pixels", "export it with 8 or 16 bits")
            yield image
    except PermissionError as error:
        raise InputError("clip", f"{path} may not be read", "check its permissions") from error
    except DECODER_ERRORS as error:
        if isinstance(error, UnidentifiedImageError) and _header(path).startswith(TIFF_SIGNATURES):
            finding = f"{path} is a TIFF that can't be read: floating-point, with extra channels, or cut short"
            raise InputError("clip", finding, "export it as RGB with 8 or 16 bits") from error
        raise UnreadableFileError("clip", f"{path} is damaged or not an image", "copy it again or remove it") from error


def image_size(path: Path) -> tuple[int, int]:
    """Return the displayed (H, W), after the EXIF orientation."""
    with open_image(path) as image:
        return _orientation(image).size(image.height, image.width)


def image_profile(path: Path) -> bytes | None:
    """Return the ICC profile of the pixels that :func:`read_image` gives, or None if the file has none."""
    with open_image(path) as image:
        return rgb_profile(image)


def image_depth(path: Path) -> int:
    """Read the bits per channel from the header."""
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
    """Read (H, W, 3) uint8 RGB, or (H, W, 4) if the image has alpha, with the EXIF orientation applied.

    Args:
        deep: return uint16, with the file's full bit depth.

    Raises:
        InputError: see :func:`open_image`.
    """
    with open_image(path) as image:
        nclx = image.info.get("nclx_profile", {})
        if nclx.get("transfer_characteristics") in HDR:
            return tone_map(_read_heif(path), nclx["transfer_characteristics"], nclx["color_primaries"], deep)
        orientation = _orientation(image)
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
            log.warning("clip: %s has %d bits per channel, but only 8 can be read in this format", path.name, depth)
        return pixels.astype(np.uint16) * 257


def _header(path: Path) -> bytes:
    with path.open("rb") as file:
        return file.read(HEADER_BYTES)


def _orientation(image: Image.Image) -> Orientation:
    """Return the EXIF orientation that remains to be applied. The readers of a TIFF apply it themselves."""
    number = 1 if image.format == "TIFF" else image.getexif().get(ExifTags.Base.Orientation, 1)
    return ORIENTATIONS[number - 1] if number in range(1, 9) else UPRIGHT


def _read_heif(path: Path) -> np.ndarray:
    """Read a HEIF image as upright (H, W, 3 or 4) uint16."""
    pixels = np.array(pillow_heif.open_heif(path, convert_hdr_to_8bit=False))
    pixels = np.dstack([pixels] * 3) if pixels.ndim == 2 else pixels
    return pixels if pixels.dtype == np.uint16 else pixels.astype(np.uint16) * 257


def _read_opencv(path: Path, depth: int, orientation: Orientation) -> np.ndarray | None:
    """Read a PNG, TIFF or AVIF as (H, W, 3 or 4) uint16, where Pillow gives 8 bits; None if OpenCV can't either."""
    pixels = cv2.imdecode(np.fromfile(path, np.uint8), cv2.IMREAD_UNCHANGED)
    if pixels is None or pixels.dtype != np.uint16 or pixels.ndim != 3:
        return None
    if depth < 16:
        pixels = np.rint(pixels * np.float32(65535 / (2**depth - 1))).astype(np.uint16)
    return orientation.apply(pixels[..., [2, 1, 0, 3][: pixels.shape[2]]])


def _is_same_picture(deep: np.ndarray, pixels: np.ndarray) -> bool:
    """Whether OpenCV or libheif agrees with Pillow. They differ for CMYK, and where only Pillow applies a profile."""
    return deep.shape == pixels.shape and np.abs(deep[::7, ::7] / 257 - pixels[::7, ::7]).mean() < DECODER_TOLERANCE
