"""Render faces that are large in the frame at a higher resolution than the clip was inverted at.

The mobile generator replaces its last blocks with a 256 px output head. Running the same features through those blocks
instead gives 512 px, with rims and lashes as sharp as a camera's. Light and colour still come from the 256 px frames.
Only the part of the crop that an edit may change is rendered this way.
"""

import copy
from collections.abc import Callable
from functools import partial

import cv2
import numpy as np
import torch

from tempcons.base.arrays import blur
from tempcons.base.resample import render_warped
from tempcons.base.runtime.allocator import release_freed_memory
from tempcons.compositing.image_ops import bounding_box, load_crop
from tempcons.compositing.reference_frames import CropRenderer
from tempcons.compositing.replacement.regions import SNAP_RADIUS, Region, region_mask
from tempcons.consistency.edited_video import Rendering
from tempcons.faces.crop import side_px
from tempcons.faces.geometry import Geometry
from tempcons.networks.mobile_stylegan import BEFORE_HEAD, HEAD_SIZE, MobileStyleGAN
from tempcons.networks.training.settings import Precision, autocast

SIZE = 512  # side of a close-up in px
LARGE_FACE_RATIO = 1.25  # a face counts as large above this multiple of the inversion's size
# Detail finer than this blur, in px, comes only from the last blocks, because the 256 px head renders paler lines.
LIGHT_SIGMA = 4.0
# A style uses this blur instead. The phases see only the 256 px frames, so coarser detail would flicker.
STYLE_DETAIL_SIGMA = 1.5
# The margin around a region, in px of the feature map. A mask's border may move this far to meet an edge.
MARGIN = round(SNAP_RADIUS * BEFORE_HEAD) + 2
RELEASE_EVERY = 16  # frames between releases of freed memory; windows of changing sizes fragment the heap
MIN_OPACITY = 0.05  # where a mask is less opaque than this, the finer detail wouldn't show


def needs_close_up(rendering: Rendering, geometry: Geometry) -> bool:
    """Return whether the face is large, and the frames come from the generator's head."""
    generator = rendering.generator
    is_large = side_px(geometry.aligned.quads).max() > LARGE_FACE_RATIO * HEAD_SIZE
    return isinstance(generator, MobileStyleGAN) and generator.uses_head and bool(is_large)


def render_close_up(
    rendering: Rendering,
    geometry: Geometry,
    region: Region | Callable[[int], np.ndarray],
    device: torch.device,
    precision: Precision = "32-true",
    sigma: float = LIGHT_SIGMA,
) -> CropRenderer:
    """Return a renderer for a rendering's frames, at ``SIZE`` px if the face is large and the generator uses its head.

    Otherwise the renderer reads the existing frames.

    Args:
        geometry: geometry of the rendering's frames.
        region: the part of the crop in which the edit is visible, or its opacity (S, S) by a frame's index; the rest is
            upsampled from the existing frames.
        sigma: detail finer than this blur, in px, comes from the last blocks.
    """
    generator = rendering.generator
    if not isinstance(generator, MobileStyleGAN) or not needs_close_up(rendering, geometry):
        return partial(load_crop, rendering.frames)
    network = generator if device.type == "cpu" else copy.deepcopy(generator).to(device)

    @torch.no_grad()
    def render(index: int, size: int) -> np.ndarray:
        if index % RELEASE_EVERY == RELEASE_EVERY - 1:
            release_freed_memory()
        coarse = rendering.frames.take(index).astype(np.float32)
        if callable(region):
            rows, columns = mask_window(region(index))
        else:
            rows, columns = mask_window(region_mask(geometry, index, BEFORE_HEAD, region), MARGIN)
        unwarped = partial(network.render_window, rendering.codes[[index]].to(device), size=SIZE)
        flows = None if rendering.flows is None else rendering.flows[[index]].to(device)
        with autocast(device, precision):
            image = render_warped(unwarped, flows, (rows, columns), (SIZE, SIZE))[0].clamp(-1, 1)
        fine = ((image + 1) * 127.5).permute(1, 2, 0).cpu().numpy()
        result = cv2.resize(coarse, (SIZE, SIZE), interpolation=cv2.INTER_CUBIC).clip(0, 255)
        result[rows, columns] = fine + blur(result[rows, columns] - fine, sigma)
        return cv2.resize(result, (size, size), interpolation=cv2.INTER_AREA)

    return render


def mask_window(mask: np.ndarray, margin: int = 2) -> tuple[slice, slice]:
    """Return the rows and columns, at ``SIZE`` px, that contain a mask (S, S) and a margin in px of the feature map."""
    small = cv2.resize(mask.astype(np.float32), (BEFORE_HEAD, BEFORE_HEAD), interpolation=cv2.INTER_AREA)
    box = bounding_box(small > MIN_OPACITY) + np.array([[-margin], [margin]])
    (left, top), (right, bottom) = (SIZE // BEFORE_HEAD * box).clip(0, SIZE).tolist()
    return slice(top, bottom), slice(left, right)
