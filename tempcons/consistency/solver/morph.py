"""Warp the reference frames onto a small frame, and weight them."""

from collections.abc import Sequence
from dataclasses import dataclass

import cv2
import numpy as np

from tempcons.base.arrays import chained, fast_blur, luma, warp
from tempcons.consistency.solver.pixels import below, fill, mixed, weighted
from tempcons.consistency.solver.references import Reference
from tempcons.consistency.solver.scene import SceneFrames, detail_difference

# Two reference frames conflict where their detail differs by this intensity, and by this many times the usual flicker.
MIN_CONFLICT, CONFLICT_FACTOR = 25.0, 2.5
# In a square of this side around a conflict, the weight of the nearer reference frame is multiplied by these odds.
CONFLICT_PX, CONFLICT_ODDS = 13, 20.0
TINY = 1e-4


@dataclass(frozen=True)
class Morph:
    """The reference frames, warped onto a small frame and mixed. The weights are (h, w), from 0 to 1."""

    image: np.ndarray  # (h, w, C) the mix
    flows: Sequence[np.ndarray]  # to each corrected reference frame
    detail_share: np.ndarray  # how much of the mix's detail is the second reference frame's
    detail_weight: np.ndarray  # the weight of the mix's detail
    colour_weight: np.ndarray  # the weight of the mix's colours
    usable: np.ndarray  # 0 where the edit has its own motion
    flicker: np.ndarray  # the usual intensity of the flicker
    unrest: float  # as in Reference


def morph_references(scene: SceneFrames, position: int, references: Sequence[Reference]) -> Morph:
    """Warp the reference frames onto a frame, and weight them by their distance in time."""
    links = [scene.link(position, reference.position) for reference in references]
    flows = [link.flow for link in links]
    shares = [1.0]
    if len(references) == 2:  # warp both to an intermediate shape, or each shape would appear twice
        now = scene.shown(position)
        first = scene.shown(references[0].position)
        last = scene.shown(references[1].position)
        progress = (now - first) / max(last - first, 1)
        apart = scene.wobble(position, *(warp(luma(r.image), f) for r, f in zip(references, flows, strict=True)))
        both = links[0].same_colour * links[1].same_colour
        apart = fill(weighted(apart, both), both, 2) if scene.has_source else apart
        flows = [chained(-progress * apart, flows[0]), chained((1 - progress) * apart, flows[1])]
        shares = [1 - progress, progress]
    images = [warp(reference.image, flow, sharp=True) for reference, flow in zip(references, flows, strict=True)]
    flicker = np.sum([share * reference.flicker for reference, share in zip(references, shares, strict=True)], 0)
    usable = [share * warp(r.usable, flow) for r, flow, share in zip(references, flows, shares, strict=True)]
    # If the edit flickers strongly, a reference frame's slightly wrong detail is better than a patch of the own edit.
    unrest = sum(share * reference.unrest for reference, share in zip(references, shares, strict=True))
    for_detail = [
        weight * np.maximum(link.same_detail, unrest * link.same_colour) * (1 - reference.grain)
        for weight, link, reference in zip(usable, links, references, strict=True)
    ]
    for_colour = [weight * link.same_colour for weight, link in zip(usable, links, strict=True)]
    odds: np.ndarray | float = 1.0
    if len(references) == 2:
        odds = CONFLICT_ODDS ** (_conflict(images, both, flicker) * (1 if progress > 0.5 else -1))
    return Morph(
        image=mixed(images[0], images[-1], _second_share(for_colour, odds)),
        flows=flows,
        detail_share=_second_share(for_detail, odds),
        detail_weight=np.sum(for_detail, 0),
        colour_weight=np.sum(for_colour, 0),
        usable=np.sum(usable, 0),
        flicker=flicker,
        unrest=unrest,
    )


def _conflict(images: Sequence[np.ndarray], visible: np.ndarray, flicker: np.ndarray) -> np.ndarray:
    """Return a soft mask (h, w) of where two reference frames show different things, which a mix would both show."""
    limit = np.maximum(MIN_CONFLICT, CONFLICT_FACTOR * flicker)
    excess = fast_blur(visible * detail_difference(*images) / limit**2, CONFLICT_PX / 4)
    conflict = 1 - below(excess * excess, 1)
    return fast_blur(cv2.dilate(conflict, np.ones((CONFLICT_PX,) * 2, np.uint8)), 2)


def _second_share(weights: Sequence[np.ndarray], odds: np.ndarray | float) -> np.ndarray:
    second = odds * (weights[-1] + TINY)
    return second / (weights[0] + TINY + second)
