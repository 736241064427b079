"""The replacement layer: the generator's pixels, inside masks from the geometry (paper, Section 3.4).

An in-domain edit keeps the source's detail (:mod:`.detail`) and is propagated from reference frames
(:mod:`.propagation`). A style, or any edit without ``stitch.detail``, is rendered on every frame and blended in.
"""

from collections.abc import Callable, Iterable, Iterator, Sequence
from functools import partial

import cv2
import numpy as np

from tempcons.base.frames import Frames, evenly_spaced
from tempcons.base.runtime.streams import prefetch
from tempcons.compositing.image_ops import high_pass
from tempcons.compositing.reference_frames import CropRenderer
from tempcons.compositing.replacement.blinks import blink_masks
from tempcons.compositing.replacement.detail import detail_patches, preserves_eyes
from tempcons.compositing.replacement.mask import edit_mask
from tempcons.compositing.replacement.paste import Patch, paste, paste_feathered, paste_poisson
from tempcons.compositing.replacement.propagation import propagate
from tempcons.compositing.replacement.smoothing import GAPS, REFERENCE_GAPS
from tempcons.compositing.settings import LayerSpec, StitchConfig
from tempcons.faces.aligned import Aligned
from tempcons.faces.geometry import Geometry

COLOUR_FRAMES = 16  # frames that are sampled to fit a style's colour map

Paste = Callable[[np.ndarray], np.ndarray]
"""Maps a frame (H, W, 3) uint8 to the frame with its face replaced."""


def keeps_detail(spec: LayerSpec, config: StitchConfig) -> bool:
    """Return whether the edit's difference is added to the source, rather than the rendered face replacing it."""
    return config.detail and spec.domain == "in"


def reference_patches(
    references: Geometry,
    frames: Sequence[Frames],
    renderers: Sequence[CropRenderer],
    size: int,
    spec: LayerSpec,
    config: StitchConfig,
    is_every_frame: bool,
) -> Iterator[Patch]:
    """Yield a patch for each reference frame. If the rendered face replaces the source's, a patch is only a mask.

    Args:
        frames: the generator's frames before and after the edit.
        renderers: the same frames at up to ``size`` px.
        is_every_frame: whether every frame is a reference frame.
    """
    before, after = frames
    mask = edit_mask(references, before, after, spec, config)
    if not keeps_detail(spec, config):
        zeros = np.zeros((*after.size, 3), np.float32)
        yield from (Patch(1 - mask(index, len(zeros)), zeros) for index in range(len(after)))
        return
    if spec.protected_region == "skin_tone":  # a change of tone would show as a lighter or darker band
        renderers = renderers[0], partial(_render_in_same_tone, renderers[0], renderers[1])
    keep_eyes = spec.removes_glasses or spec.leaves_eyes_unchanged or preserves_eyes(references, before, after)
    blink_mask = blink_masks(references)
    gaps = GAPS if is_every_frame else REFERENCE_GAPS
    for index, patch in enumerate(detail_patches(references, renderers, size, gaps, keep_eyes, spec.removes_glasses)):
        opacity = mask(index, size) * (not spec.precedes_new_glasses or references.wears(index, "glasses"))
        yield patch.faded(opacity if keep_eyes else opacity * (1 - cv2.resize(blink_mask(index), (size, size))))


def _render_in_same_tone(before: CropRenderer, after: CropRenderer, index: int, size: int) -> np.ndarray:
    """Render an edited crop with only the edit's structure, not its change of light and colour."""
    unedited = before(index, size)
    return unedited + high_pass(after(index, size) - unedited)


def plan_pastes(
    patches: Iterable[Patch],
    references: Aligned,
    aligned: Aligned,
    after: Frames,
    spec: LayerSpec,
    config: StitchConfig,
) -> Iterator[Paste]:
    """Yield a paste function per aligned frame, from :func:`reference_patches` and their edited frames ``after``."""
    if keeps_detail(spec, config):
        propagated = prefetch(propagate(prefetch(patches), references, aligned))
        for quad, patch in zip(aligned.quads, propagated, strict=False):
            yield partial(paste, quad=quad, patch=patch)
    else:
        blend = paste_poisson if config.mode == "poisson" else paste_feathered
        for quad, image, hole in zip(references.quads, after.stream(), patches, strict=True):
            yield partial(blend, quad=quad, image=image, mask=1 - hole.keep)


def style_colours(before: Frames, after: Frames) -> np.ndarray:
    """Fit an affine colour map (3, 4) from the crops before a style to those after it, by least squares."""
    indices = evenly_spaced(len(before), COLOUR_FRAMES)
    old = before.take(indices)[:, ::4, ::4].reshape(-1, 3).astype(np.float32)
    new = after.take(indices)[:, ::4, ::4].reshape(-1, 3).astype(np.float32)
    return np.linalg.lstsq(np.column_stack([old, np.ones(len(old), np.float32)]), new, rcond=None)[0].T


def map_colours(colours: np.ndarray, frame: np.ndarray, amount: float) -> np.ndarray:
    """Apply ``amount`` in [0, 1] of an affine colour map (3, 4) to a frame (H, W, 3) uint8."""
    matrix = amount * colours + (1 - amount) * np.eye(3, 4)
    return np.rint(cv2.transform(frame.astype(np.float32), matrix).clip(0, 255)).astype(np.uint8)
