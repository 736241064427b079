"""ICC profiles. RGB pixels keep theirs; CMYK, grey and Lab pixels are converted to sRGB."""

import io
import logging
from functools import cache

import numpy as np
from PIL import Image, ImageCms

log = logging.getLogger(__name__)

COLOUR_SPACE = slice(16, 20)  # where the header stores the colour space
MODES = {b"CMYK": "CMYK", b"GRAY": "L", b"Lab ": "LAB"}


@cache
def srgb_profile() -> bytes:
    """Return the sRGB profile, which converted images are tagged with."""
    return ImageCms.ImageCmsProfile(ImageCms.createProfile("sRGB")).tobytes()


def rgb_profile(image: Image.Image) -> bytes | None:
    """Return the profile that describes an image after :func:`to_rgb`, or None if it has no profile."""
    profile = image.info.get("icc_profile") or None
    return srgb_profile() if profile and profile[COLOUR_SPACE] in MODES else profile


def to_rgb(image: Image.Image) -> Image.Image:
    """Convert an 8-bit image to RGB, or RGBA if it is transparent, as a colour-managed viewer would."""
    mode = "RGBA" if image.has_transparency_data else "RGB"
    colour_mode = "L" if image.mode in ("1", "LA") else image.mode
    transform = _transform(image.info.get("icc_profile"), colour_mode)
    if transform is None:
        return image if image.mode == mode else image.convert(mode)
    converted = transform.apply(image.convert(colour_mode))
    if mode == "RGBA":
        converted.putalpha(image.convert("RGBA").getchannel("A"))
    return converted


def convert_profile(pixels: np.ndarray, source: bytes | None, target: bytes | None) -> np.ndarray:
    """Convert uint8 pixels (H, W, 3 or 4) between RGB profiles. No ``target`` means sRGB; no ``source``, no change."""
    if source is None or source == target:
        return pixels
    try:
        profiles = io.BytesIO(source), io.BytesIO(target or srgb_profile())
        return np.asarray(ImageCms.profileToProfile(Image.fromarray(pixels), *profiles))
    except ImageCms.PyCMSError as error:
        log.warning("clip: the colour profile can't be used (%s); the colours are read without it", error)
        return pixels


def deep_grey_to_srgb(grey: np.ndarray, profile: bytes | None) -> np.ndarray:
    """Convert uint16 grey intensities to sRGB by interpolating the tone curve, since Pillow converts only 8 bits."""
    transform = _transform(profile, "L")
    if transform is None:
        return grey
    curve = np.asarray(transform.apply(Image.frombytes("L", (256, 1), bytes(range(256)))))[0, :, 1]
    # Represent each flat run of the rounded curve by its midpoint; otherwise many intensities would merge.
    outputs = np.unique(curve)
    inputs = np.array([np.flatnonzero(curve == output).mean() for output in outputs])
    return np.rint(257 * np.interp(np.arange(2**16) / 257, inputs, outputs)).astype(np.uint16)[grey]


@cache
def _transform(profile: bytes | None, mode: str) -> ImageCms.ImageCmsTransform | None:
    """Build the transform from a Pillow mode to sRGB; None for RGB, or if the profile is not for that mode."""
    if not profile or MODES.get(profile[COLOUR_SPACE]) != mode:
        return None
    try:
        return ImageCms.buildTransform(io.BytesIO(profile), io.BytesIO(srgb_profile()), mode, "RGB")
    except ImageCms.PyCMSError as error:
        log.warning("clip: the colour profile can't be used (%s); the colours are converted without it", error)
        return None
