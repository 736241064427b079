"""The scene's light, estimated from a face and its surroundings."""

import numpy as np

from tempcons.compositing.image_ops import is_monochrome
from tempcons.faces.head import Head
from tempcons.faces.masks.wide_crop import read_crop, wide_quad
from tempcons.video.buffer import FrameBuffer

SKIN_HUE = np.array([1.27, 0.92, 0.81])  # colour of dark or light skin in white light, divided by its mean
COLOUR_CAST = 0.8  # fraction of a face's log deviation from SKIN_HUE that is attributed to the light
SKIN_ALBEDO = 0.28, 0.8  # range of a face's intensity relative to white in the same light
ILLUMINATION = 0.84  # light on the face relative to that on the brightest object around the head
WARMTH = 0.0, 0.25  # range of the log ratio of red to green, and of green to blue, in the light on hair
LUMA = np.array([0.299, 0.587, 0.114])


def estimate_light(head: Head, frame: FrameBuffer) -> tuple[np.ndarray, bool]:
    """Return the colour (3,) of white relative to ``head.light``, and whether the picture has any colour."""
    brightness = head.light.mean()
    has_colour = not is_monochrome(read_crop(frame, head.quad)[0])
    hue = head.light / brightness
    cast = (hue / SKIN_HUE) ** COLOUR_CAST if has_colour else hue
    # Only the surroundings distinguish dark skin in bright light from light skin in dim light. They may contain nothing
    # white, but a colourful object reflects nearly all of one primary, so the brightest channel is used.
    surroundings, _ = read_crop(frame, wide_quad(head.quad, head.pose.scale))
    brightest = np.percentile((surroundings / np.maximum(cast, 1)).max(2), 99.5)
    return ILLUMINATION / np.clip(brightness / (brightest + 1), *SKIN_ALBEDO) * cast / hue, has_colour


def black_body(white: np.ndarray) -> np.ndarray:
    """Reduce a light (3,) to its brightness and warmth; any error towards green or blue would turn blond olive."""
    return white.mean() * np.exp(np.clip(np.log(white[0] / white[2]) / 2, *WARMTH) * np.array([0.9, 0, -0.9]))
