"""Render a frame from the reference frames on either side of it, and from its own edit where they don't apply.

Flows, weights and colours are found on the small frames. The large frames are then resampled once each, so that a
reference frame comes out no sharper than the frames around it.
"""

from collections.abc import Sequence
from dataclasses import dataclass

import cv2
import numpy as np

from tempcons.base.arrays import chained, fast_blur, inside, luma, resized, resized_flow, size_of, warp
from tempcons.consistency.solver.appearance import Appearance
from tempcons.consistency.solver.average import Correction
from tempcons.consistency.solver.morph import TINY, Morph, morph_references
from tempcons.consistency.solver.pixels import below, fill, mixed, scaled, weighted
from tempcons.consistency.solver.references import Reference
from tempcons.consistency.solver.scene import SceneFrames, detail_difference, gain_between
from tempcons.consistency.solver.trend import within_noise

ENOUGH_WEIGHT = 1 / 3  # with this much weight, the reference frames replace a frame's own edit altogether
OWN_SHAPE_SIGMA_PX, OWN_COLOUR_SIGMA_PX = 4.0, 2.0  # how smoothly the own edit is fitted to the reference frames
# The reference frames may differ from a frame's own edit by LOCAL_FACTOR times its local flicker, plus USUAL_FACTOR
# times the usual flicker, and always by the intensity MIN_DIFFERENCE. A larger difference is no flicker: it comes from
# a subtle expression, or from a wrong flow.
LOCAL_FACTOR, USUAL_FACTOR, MIN_DIFFERENCE = 2.0, 6.0, 4.0
# Where this fraction of the nearby source shows something new, only MIN_DIFFERENCE is allowed.
NEARBY_SIGMA_PX, NEARBY_SHARE = 4.0, 0.1
PATCH_PX = 25  # in an edit that flickers strongly, a square of this side must reach three times that fraction
# The blur that separates the detail in a cross-fade, and the area over which the detail's contrast is measured.
DETAIL_SIGMA_PX, CONTRAST_SIGMA_PX = 1.5, 4.0
FINE_SIGMA_PX = 0.7  # the blur that separates the finest detail, in pixels of the large frames


@dataclass(frozen=True)
class LargeReference:
    """A reference frame at its full size."""

    reference: Reference
    pixels: np.ndarray  # (H, W, C) with its colours corrected, but not its shape

    @classmethod
    def of(cls, reference: Reference, frame: np.ndarray) -> LargeReference:
        """Correct the colours of a reference frame's pixels."""
        correction = reference.correction
        return cls(reference, scaled(frame, correction.gain) + resized(correction.offset, size_of(frame)))


def render_frame(
    scene: SceneFrames,
    appearance: Appearance | None,
    position: int,
    own: np.ndarray,
    layers: Sequence[LargeReference],
    strength: float,
) -> np.ndarray:
    """Return a steady frame (H, W, C).

    Args:
        own: (H, W, C) the frame's own edit.
        layers: the reference frames before and after it, or only one.
        strength: from 0, which gives the own edit, to 1.
    """
    references = [layer.reference for layer in layers]
    size = size_of(own)
    morph = morph_references(scene, position, references)
    fit, plausible = _fit_own_edit(scene, appearance, position, morph)
    given = own
    own = scaled(warp(own, resized_flow(strength * fit.shape, size), sharp=True), fit.gain**strength)
    own += resized(strength * fit.offset, size)
    flows = [chained(flow, layer.reference.correction.shape) for layer, flow in zip(layers, morph.flows, strict=True)]
    if strength < 1:  # move the reference frames towards the own edit's shape, or both shapes would show
        flows = [chained((strength - 1) * fit.shape, flow) for flow in flows]
    large = [warp(layer.pixels, resized_flow(f, size), sharp=True) for layer, f in zip(layers, flows, strict=True)]
    mix = large[0] if len(large) == 1 else _cross_fade(large[0], large[1], morph.detail_share)
    weight = plausible * fast_blur(np.minimum(morph.detail_weight / ENOUGH_WEIGHT, 1), 1)
    if strength < 1:  # the own edit's colours have been corrected by that much already
        mix = scaled(mix - resized((1 - strength) * fit.offset, size), fit.gain ** (strength - 1))
        result = _cross_fade(own, mix, strength * weight)
    else:
        result = mixed(own, mix, resized(weight, size))
    noises = [(r.noise, flow) for r, flow in zip(references, morph.flows, strict=True) if r.noise]
    return within_noise(result, given, float(fit.gain[0] ** strength), noises) if noises else result


def _fit_own_edit(
    scene: SceneFrames, appearance: Appearance | None, position: int, morph: Morph
) -> tuple[Correction, np.ndarray]:
    """Fit a frame's own edit to the morph.

    Where the morph has no weight, the colours are matched by appearance. In a calm edit, and at the border of a pan,
    the fit continues from the surroundings instead.

    Returns:
        The correction, whose offset is on the morph's grid; and a mask (h, w) of where the morph is plausible.
    """
    known = morph.colour_weight
    own = scene.edit(position)
    gain = gain_between(own, morph.image, known)
    own = scaled(own, gain)
    wobble = scene.wobble(position, morph.image, own)
    difference = detail_difference(morph.image, warp(luma(own), wobble, sharp=True))
    excess = difference / _allowed_difference(scene, position, morph)
    plausible = 1 / (1 + excess * excess)
    known = known * plausible
    # Next to a caption the wobble is wrong, because it tries to match the caption to something else.
    smooth_wobble = fill(weighted(wobble, known), known, OWN_SHAPE_SIGMA_PX)
    shape = weighted(smooth_wobble, fast_blur(morph.usable, 4) ** 2)
    colour_error = morph.image - warp(own, shape, sharp=True)
    offset = fill(weighted(colour_error, known), known, OWN_COLOUR_SIGMA_PX)
    if appearance is not None and morph.unrest:
        steady = appearance.steady(position, morph.image, known)
        lost = morph.unrest * (1 - known / ENOUGH_WEIGHT).clip(0) * np.max([inside(flow) for flow in morph.flows], 0)
        offset = mixed(offset, warp(steady - own, shape), fast_blur(lost, 1))
    return Correction(gain, offset, shape), plausible


def _allowed_difference(scene: SceneFrames, position: int, morph: Morph) -> np.ndarray:
    """Return the mean square (h, w) by which the morph may differ from a frame's own edit."""
    allowed = LOCAL_FACTOR**2 * scene.flicker(position) + (USUAL_FACTOR * morph.flicker) ** 2
    if scene.has_source:  # an edited eye may be larger than the source's, so a change beside a blink is real too
        is_new = 1 - morph.colour_weight / (morph.usable + TINY)
        nearby = scene.reshaped(position) * fast_blur(is_new, NEARBY_SIGMA_PX)
        if morph.unrest:  # a small patch of such an edit doesn't fit its surroundings, so it needs a clearer reason
            nearby *= 1 - morph.unrest * below(cv2.dilate(nearby, np.ones((PATCH_PX,) * 2)) ** 2, 3 * NEARBY_SHARE)
        allowed *= below(nearby**2, NEARBY_SHARE)
    return np.maximum(allowed, MIN_DIFFERENCE**2)


def _cross_fade(first: np.ndarray, second: np.ndarray, small_share: np.ndarray) -> np.ndarray:
    """Mix two large images by the second one's share (h, w), and keep the contrast of their detail.

    Where two textures differ, their mean has less contrast than either (Heitz and Neyret 2018). The video would pulse:
    sharp at each reference frame, and soft halfway between them.
    """
    size = size_of(first)
    small_size = size_of(small_share)
    share = resized(fast_blur(small_share, 1), size)
    sigma = DETAIL_SIGMA_PX * size[0] / small_size[0]
    mix = cv2.blendLinear(first, second, 1 - share, share)
    images = (luma(mix), luma(second) - luma(first))
    added = np.zeros(size, np.float32)
    for band in FINE_SIGMA_PX, sigma:  # the finer a band is, the more the two differ in it
        coarser = [fast_blur(image, band) for image in images]
        detail = images[0] - coarser[0]
        difference = images[1] - coarser[1]
        kept = resized(detail * detail, small_size)
        lost = resized(difference * difference, small_size)
        kept = fast_blur(kept, CONTRAST_SIGMA_PX)
        lost = fast_blur(small_share * (1 - small_share) * lost, CONTRAST_SIGMA_PX)
        gain = np.sqrt(1 + np.minimum(lost / (kept + 0.01), 1))
        added += detail * resized(gain - 1, size)
        images = coarser[0], coarser[1]
    return mix + cv2.merge([added] * 3 + [np.zeros_like(added)] * (mix.shape[2] - 3))
