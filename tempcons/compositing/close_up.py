"""Faces that are large in the frame, drawn finer than the clip was learned.

The small generator has a head for 256 px in place of its last blocks. The same features lead through these blocks to
512 px, with rims and lashes as sharp as a camera's. Light and colour stay those of the learned frames. Only the part of
the crop that an edit may change is drawn so.
"""

import copy
from functools import partial

import cv2
import numpy as np
import torch

from tempcons.compositing.image_ops import blur, load
from tempcons.compositing.keyframes import Picture
from tempcons.compositing.regions import OUTLINE, Region, region_mask
from tempcons.faces.crop import side_px
from tempcons.faces.geometry import Geometry
from tempcons.networks.mobile_stylegan import BEFORE_HEAD, HEAD_SIZE, MobileStyleGAN
from tempcons.results import Rendering
from tempcons.training.settings import Precision, autocast

SIZE = 512  # px
LARGE = 1.25  # times the learned size
LIGHT = 4.0  # px of blur: what is finer comes from the last blocks alone, as the head's lines are paler
MARGIN = round(OUTLINE * BEFORE_HEAD) + 2  # px of the features: an edit reaches as far as the outline that it meets


def render_close_up(
    rendering: Rendering, geometry: Geometry, region: Region, device: torch.device, precision: Precision = "32-true"
) -> Picture:
    """What a generator renders, at ``SIZE`` px if the face is that large and the generator has no finer frames yet.

    Args:
        geometry: of the rendering's frames.
        region: of the crop, in which the edit shows; what is around it stays as it was learned.
    """
    generator, is_small = rendering.generator, side_px(geometry.aligned.quads).max() <= LARGE * HEAD_SIZE
    if not isinstance(generator, MobileStyleGAN) or not generator.uses_head or is_small:
        return partial(load, rendering.frames)
    network = generator if device.type == "cpu" else copy.deepcopy(generator).to(device)

    @torch.no_grad()
    def picture(at: int, size: int) -> np.ndarray:
        learned = rendering.frames.take(at).astype(np.float32)
        rows, columns = window_around(geometry, at, region)
        with autocast(device, precision):
            image = network.render_window(rendering.codes[[at]].to(device), rows, columns, SIZE)[0].clamp(-1, 1)
        fine = ((image + 1) * 127.5).permute(1, 2, 0).cpu().numpy()
        shown = cv2.resize(learned, (SIZE, SIZE))
        shown[rows, columns] = fine + blur(shown[rows, columns] - fine, LIGHT)
        return cv2.resize(shown, (size, size), interpolation=cv2.INTER_AREA)

    return picture


def window_around(geometry: Geometry, at: int, region: Region) -> tuple[slice, slice]:
    """Rows and columns at ``SIZE`` px that hold a region."""
    left, top, width, height = cv2.boundingRect(region_mask(geometry, at, BEFORE_HEAD, region).astype(np.uint8))
    edges = SIZE // BEFORE_HEAD * np.array([top - MARGIN, top + height + MARGIN, left - MARGIN, left + width + MARGIN])
    top, bottom, left, right = edges.clip(0, SIZE).tolist()
    return slice(top, bottom), slice(left, right)
