"""The replacement layer: the generator's pixels, inside masks from the geometry (paper, Section 3.4).

An in-domain edit keeps the source's detail (:mod:`.detail`) and is propagated from keyframes (:mod:`.propagation`).
A style, or any edit without ``stitch.detail``, is rendered on every frame and blended in.
"""

from collections.abc import Callable, Iterable, Iterator, Sequence
from functools import partial

import cv2
import numpy as np

from tempcons.compositing.blinks import find_blinks
from tempcons.compositing.detail import detail_patches, preserves_eyes
from tempcons.compositing.keyframes import Picture
from tempcons.compositing.mask import edit_mask
from tempcons.compositing.paste import Patch, paste, paste_feathered, paste_poisson
from tempcons.compositing.propagation import propagate
from tempcons.compositing.settings import LayerSpec, StitchConfig
from tempcons.compositing.smoothing import GAPS, GAPS_BETWEEN_SOME
from tempcons.faces.geometry import Geometry
from tempcons.frames import Frames, evenly_spaced
from tempcons.results import Aligned
from tempcons.runtime.threads import read_ahead

COLOUR_FRAMES = 16  # of the clip, to fit the colours of a style

Paste = Callable[[np.ndarray], np.ndarray]
"""From a frame (H, W, 3) uint8 to the same with a replaced face."""


def keeps_detail(spec: LayerSpec, config: StitchConfig) -> bool:
    """Whether the source takes on the edit's difference; else the rendered face replaces it."""
    return config.detail and spec.domain == "in"


def keyframe_patches(
    keyframes: Geometry,
    frames: Sequence[Frames],
    pictures: Sequence[Picture],
    size: int,
    spec: LayerSpec,
    config: StitchConfig,
    are_all: bool,
) -> Iterator[Patch]:
    """A patch for each keyframe; where the rendered face replaces the source's, only the hole for it.

    Args:
        frames: the generator's without and with the edit.
        pictures: the same, up to ``size`` px.
        are_all: no frames were left out between the keyframes.
    """
    before, after = frames
    mask = edit_mask(keyframes, before, after, spec, config)
    if not keeps_detail(spec, config):
        nothing = np.zeros((*after.size, 3), np.float32)
        yield from (Patch(1 - mask(index, len(nothing)), nothing) for index in range(len(after)))
        return
    own_eyes = spec.removes_glasses or spec.spares_eyes or preserves_eyes(keyframes, before, after)
    blink, gaps = find_blinks(keyframes), GAPS if are_all else GAPS_BETWEEN_SOME
    for index, patch in enumerate(detail_patches(keyframes, pictures, size, gaps, own_eyes, spec.removes_glasses)):
        shown = mask(index, size) * (not spec.makes_room or keyframes.wears(index, "glasses"))
        yield patch.faded(shown if own_eyes else shown * (1 - cv2.resize(blink(index), (size, size))))


def plan_pastes(
    patches: Iterable[Patch], keyframes: Aligned, aligned: Aligned, after: Frames, spec: LayerSpec, config: StitchConfig
) -> Iterator[Paste]:
    """How to paste each aligned frame, from the :func:`keyframe_patches` and their images ``after`` the edit."""
    if keeps_detail(spec, config):
        for quad, patch in zip(
            aligned.quads, read_ahead(propagate(read_ahead(patches), keyframes, aligned)), strict=False
        ):
            yield partial(paste, quad=quad, patch=patch)
    else:
        blend = paste_poisson if config.mode == "poisson" else paste_feathered
        for quad, image, hole in zip(keyframes.quads, after.stream(), patches, strict=True):
            yield partial(blend, quad=quad, image=image, mask=1 - hole.keep)


def style_colours(before: Frames, after: Frames) -> np.ndarray:
    """(3, 4) affine map of colours: what a style does to those of the crops, by least squares over the clip."""
    indices = evenly_spaced(len(before), COLOUR_FRAMES)
    old, new = (frames.take(indices)[:, ::4, ::4].reshape(-1, 3).astype(np.float32) for frames in (before, after))
    return np.linalg.lstsq(np.column_stack([old, np.ones(len(old), np.float32)]), new, rcond=None)[0].T
