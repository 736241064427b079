"""Write an edited photo with the bit depth, alpha, colour profile and EXIF of its source."""

import logging
import struct
import zlib
from collections.abc import MutableMapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import cv2
import numpy as np
from PIL import ExifTags, Image, PngImagePlugin

from tempcons.video.encode import COMMENT
from tempcons.video.image_file import open_image
from tempcons.video.images import is_photo
from tempcons.video.location import has_position, log_left_out
from tempcons.video.profiles import rgb_profile
from tempcons.video.write import atomic_file

log = logging.getLogger(__name__)

JPEG_QUALITY = 95
# These formats are already lossy, and would be ten times as large as PNG.
CAMERA_FORMATS = {"JPEG", "MPO", "HEIF", "AVIF"}
MAX_JPEG_EXIF = 65_533  # bytes
PNG_HEADER = 33  # bytes of the signature and the IHDR chunk
# The tags of the main EXIF directory that describe the photo. The others describe how the source is stored (a TIFF
# keeps its layout, profile and XMP there), or its orientation, which has already been applied.
COPIED_TAGS = ["ImageDescription", "Make", "Model", "Software", "DateTime", "Artist", "Copyright", "HostComputer"]
COPIED_TAGS += ["XResolution", "YResolution", "ResolutionUnit", "Rating", "RatingPercent"]
COPIED_TAGS += ["XPTitle", "XPComment", "XPAuthor", "XPKeywords", "XPSubject"]


@dataclass(frozen=True)
class PhotoMetadata:
    """The metadata that an edited photo inherits from its source."""

    icc_profile: bytes | None = None  # describes the RGB pixels
    exif: bytes = b""
    is_lossy: bool = False  # whether the source is in one of ``CAMERA_FORMATS``


def read_metadata(source: Path, keep_location: bool) -> PhotoMetadata:
    """Read the colour profile and EXIF of a photo. The GPS position is dropped unless ``keep_location``."""
    if not is_photo(source):  # a video of one frame
        return PhotoMetadata()
    with open_image(source) as image:
        try:
            exif = _filtered_exif(image.getexif(), source, keep_location)
        except (TypeError, ValueError, AttributeError, struct.error) as error:  # Pillow raises these for a mistyped tag
            log.warning("render: the EXIF data of %s is malformed (%s), and is left out", source.name, error)
            exif = b""
        return PhotoMetadata(rgb_profile(image), exif, image.format in CAMERA_FORMATS)


def _filtered_exif(original: Image.Exif, source: Path, keep_location: bool) -> bytes:
    exif = Image.Exif()
    copied = [ExifTags.Base[name].value for name in COPIED_TAGS]
    exif.update({tag: original[tag] for tag in copied if tag in original})
    camera = dict(original.get_ifd(ExifTags.IFD.Exif))
    camera.pop(ExifTags.IFD.Interop, None)  # an offset into the source
    position = original.get_ifd(ExifTags.IFD.GPSInfo)
    if not keep_location:
        camera.pop(ExifTags.IFD.MakerNote, None)  # its format is the maker's own, and some put the place there
        texts = [*_drop_positions(exif), *_drop_positions(camera)]
        if position or texts:
            log_left_out("the GPS position", source)
    elif position:
        exif[ExifTags.IFD.GPSInfo] = position
    if camera:
        exif[ExifTags.IFD.Exif] = camera
    return exif.tobytes() if exif else b""


def _drop_positions(tags: MutableMapping[int, Any]) -> list[Any]:
    """Remove the texts that give a position, such as a drone's description, and return them."""
    found = [tag for tag, value in tags.items() if isinstance(value, str | bytes) and has_position(value)]
    return list(map(tags.pop, found))


def write_photo(stem: Path, pixels: np.ndarray, metadata: PhotoMetadata, lossless: bool = False) -> Path:
    """Write a JPEG if the source is lossy and JPEG can hold the pixels and EXIF, else a PNG. Return the path.

    Args:
        stem: the path without its suffix.
        pixels: (H, W, 3) RGB or (H, W, 4) RGBA, uint8 or uint16.

    Raises:
        InputError: it can't be written; nothing is left under the final name.
    """
    fits_jpeg = pixels.dtype == np.uint8 and pixels.shape[2] == 3 and len(metadata.exif) <= MAX_JPEG_EXIF
    is_jpeg = metadata.is_lossy and fits_jpeg and not lossless
    path = stem.with_name(stem.name + (".jpg" if is_jpeg else ".png"))
    with atomic_file(path) as partial:
        if is_jpeg:
            tags = {"icc_profile": metadata.icc_profile, "exif": metadata.exif, "comment": COMMENT}
            Image.fromarray(pixels).save(partial, "JPEG", quality=JPEG_QUALITY, subsampling=0, **tags)
        else:
            _write_png(partial, pixels, metadata)
    return path


def _write_png(path: Path, pixels: np.ndarray, metadata: PhotoMetadata) -> None:
    """Write a PNG with OpenCV, since Pillow has no 16-bit RGB, and insert the metadata chunks after its header."""
    bgr = cv2.cvtColor(pixels, cv2.COLOR_RGB2BGR if pixels.shape[2] == 3 else cv2.COLOR_RGBA2BGRA)
    _, encoded = cv2.imencode(".png", bgr, [cv2.IMWRITE_PNG_COMPRESSION, 4])
    with path.open("wb") as file:
        file.write(encoded[:PNG_HEADER].data)
        if metadata.icc_profile:
            PngImagePlugin.putchunk(file, b"iCCP", b"ICC Profile\0\0" + zlib.compress(metadata.icc_profile))
        if metadata.exif:
            PngImagePlugin.putchunk(file, b"eXIf", metadata.exif.removeprefix(b"Exif\0\0"))
        PngImagePlugin.putchunk(file, b"tEXt", b"Comment\0" + COMMENT.encode("latin-1"))
        file.write(encoded[PNG_HEADER:].data)
