"""ICC profiles. RGB pixels keep theirs; CMYK, grey and Lab pixels are converted to sRGB."""

import io
import logging
from functools import cache

import numpy as np
from PIL import Image, ImageCms

log = logging.getLogger(__name__)

COLOUR_SPACE = slice(16, 20)  # bytes of a profile's header
MODES = {b"CMYK": "CMYK", b"GRAY": "L", b"Lab ": "LAB"}


@cache
def srgb_profile() -> bytes:
    """The profile of converted pixels."""
    return ImageCms.ImageCmsProfile(ImageCms.createProfile("sRGB")).tobytes()


def rgb_profile(image: Image.Image) -> bytes | None:
    """The profile that fits an image once it is RGB; None if it has none."""
    profile = image.info.get("icc_profile") or None
    return srgb_profile() if profile and profile[COLOUR_SPACE] in MODES else profile


def to_rgb(image: Image.Image) -> Image.Image:
    """An 8-bit image as RGB, or as RGBA if it is transparent, with the colours that a colour-managed viewer shows."""
    mode = "RGBA" if image.has_transparency_data else "RGB"
    colour_mode = "L" if image.mode in ("1", "LA") else image.mode
    transform = _transform(image.info.get("icc_profile"), colour_mode)
    if transform is None:
        return image if image.mode == mode else image.convert(mode)
    converted = transform.apply(image.convert(colour_mode))
    if mode == "RGBA":
        converted.putalpha(image.convert("RGBA").getchannel("A"))
    return converted


def deep_grey_to_srgb(grey: np.ndarray, profile: bytes | None) -> np.ndarray:
    """uint16 intensities of a grey image in sRGB. Pillow converts 8 bits only, so its curve is interpolated."""
    transform = _transform(profile, "L")
    if transform is None:
        return grey
    curve = np.asarray(transform.apply(Image.frombytes("L", (256, 1), bytes(range(256)))))[0, :, 1]
    # Where the rounded curve is flat, its middle stands for all of it: else many intensities would merge.
    outputs = np.unique(curve)
    inputs = np.array([np.flatnonzero(curve == output).mean() for output in outputs])
    return np.rint(257 * np.interp(np.arange(2**16) / 257, inputs, outputs)).astype(np.uint16)[grey]


@cache
def _transform(profile: bytes | None, mode: str) -> ImageCms.ImageCmsTransform | None:
    """From pixels of a mode to sRGB; None for RGB, and without a profile for that mode."""
    if not profile or MODES.get(profile[COLOUR_SPACE]) != mode:
        return None
    try:
        return ImageCms.buildTransform(io.BytesIO(profile), io.BytesIO(srgb_profile()), mode, "RGB")
    except ImageCms.PyCMSError as error:
        log.warning("clip: the colour profile can't be used (%s); the colours are converted without it", error)
        return None
