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

from tempcons.compositing.detail import Picture
from tempcons.compositing.filters import blur, load
from tempcons.faces.crop import side_px
from tempcons.faces.region import OUTLINE, region_of
from tempcons.networks.mobile_stylegan import BEFORE_HEAD, HEAD_SIZE, MobileStyleGAN
from tempcons.results import COME, GO, Aligned, Glasses, Rendering
from tempcons.training.settings import Precision, autocast

SIZE = 512  # px
LARGE = 1.25  # times the learned size
LIGHT = 4.0  # px of blur: what is finer comes from the last blocks alone, as the head's lines are paler
MARGIN = round(OUTLINE * BEFORE_HEAD) + 2  # px of the features: an edit reaches as far as the outline that it meets


def close_up(
    rendering: Rendering,
    aligned: Aligned,
    region: str,
    device: torch.device,
    precision: Precision = "32-true",
    glasses: Glasses = None,
) -> Picture:
    """What a generator draws, at ``SIZE`` px if the face is that large and the generator has no finer frames yet.

    Args:
        aligned: where the face is in the frames of the rendering.
        region: of the crop, in which the edit shows; what is around it stays as it was learned.
        glasses: that the edit puts on or takes off; their arms show too. New ones are always drawn finely.
    """
    generator = rendering.generator
    is_small = side_px(aligned.quads).max() <= LARGE * HEAD_SIZE and glasses != "on"
    if not isinstance(generator, MobileStyleGAN) or not generator.with_head or is_small:
        return partial(load, rendering.frames)
    network = generator if device.type == "cpu" else copy.deepcopy(generator).to(device)

    @torch.no_grad()
    def picture(at: int, size: int) -> np.ndarray:
        learned = rendering.frames.take(at).astype(np.float32)
        rows, columns = window_around(aligned, at, region, glasses)
        with autocast(device, precision):
            image = network.draw_window(rendering.codes[[at]].to(device), rows, columns, SIZE)[0].clamp(-1, 1)
        fine = ((image + 1) * 127.5).permute(1, 2, 0).cpu().numpy()
        shown = cv2.resize(learned, (SIZE, SIZE))
        shown[rows, columns] = fine + blur(shown[rows, columns] - fine, LIGHT)
        return cv2.resize(shown, (size, size), interpolation=cv2.INTER_AREA)

    return picture


def window_around(aligned: Aligned, at: int, region: str, glasses: Glasses) -> tuple[slice, slice]:
    """Rows and columns at ``SIZE`` px that hold a region, and the arms of glasses."""
    is_new = region == "eyes" and glasses == "on"  # nothing around the rims has lines of its own then
    shown = region_of(aligned, at, BEFORE_HEAD, "rims" if is_new else region)
    for kinds, arms in ((COME, "arms on"), (GO, "arms off")):
        if glasses in kinds:
            shown = shown | region_of(aligned, at, BEFORE_HEAD, arms)
    margin = round(LIGHT) if region == "eyes" else MARGIN  # four times that in the image
    places = (np.flatnonzero(shown.any(axis)) for axis in (1, 0))
    scale = SIZE // BEFORE_HEAD
    rows, columns = (slice(scale * max(0, at[0] - margin), min(scale * (at[-1] + margin), SIZE)) for at in places)
    return rows, columns
