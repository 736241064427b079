"""What an edit shows on each of the crops that were drawn."""

import logging
from collections.abc import Iterator, Sequence
from functools import lru_cache, partial
from itertools import chain

import cv2
import numpy as np

from tempcons.compositing.arms import with_arms
from tempcons.compositing.blinks import find_blinks
from tempcons.compositing.close_up import SIZE as CLOSE_UP
from tempcons.compositing.detail import Picture, detail_layers, leaves_eyes
from tempcons.compositing.filters import GRID, load
from tempcons.compositing.glasses import rims_of_clear_glasses
from tempcons.compositing.in_front import InFront, find_in_front
from tempcons.compositing.mask import edit_mask
from tempcons.compositing.one_pair import LOOKED_AT, best_half, pair_of
from tempcons.compositing.paste import Layer
from tempcons.compositing.settings import StitchConfig
from tempcons.compositing.smoothing import GAPS, GAPS_BETWEEN_SOME
from tempcons.compositing.wearing import wearing
from tempcons.faces.crop import side_px
from tempcons.frames import Frames
from tempcons.results import COME, Aligned, Change

log = logging.getLogger(__name__)


def keeps_detail(change: Change, config: StitchConfig) -> bool:
    """Whether the source takes on the edit's difference; else the drawn face replaces it."""
    return config.detail and change.domain == "in"


def drawn_layers(
    aligned: Aligned,
    before: Frames,
    change: Change,
    after: Frames,
    config: StitchConfig,
    finer: Sequence[Picture] | None = None,
    are_all: bool = True,
    in_front: InFront | None = None,
) -> Iterator[Layer]:
    """A layer for each of the aligned frames; where the drawn face replaces the source's, only the hole for it.

    Args:
        aligned: where the face is, in the frames that were drawn.
        before, after: the generator's frames without and with the edit, one for each of ``aligned``.
        finer: functions that draw both as large as the face is; None: from these frames.
        are_all: no frames were left out between these.
        in_front: what hides the face; None: as these frames tell.
    """
    hidden = lru_cache(1)(in_front or find_in_front(aligned, before.take))
    mask = edit_mask(aligned, before, after, change, config, hidden)
    if not keeps_detail(change, config):
        nothing = np.zeros((*after.size, 3), np.float32)
        return (Layer(1 - mask(at, len(nothing)), nothing) for at in range(len(after)))
    drawn = finer or [partial(load, before), partial(load, after)]
    drawn_px = max(after.size[0], CLOSE_UP if finer else 0)
    size = max(GRID, min(drawn_px, int(side_px(aligned.quads).max())))  # no finer than the face is in the frame
    own_eyes = change.glasses is None and (change.spares_eyes or leaves_eyes(aligned, before, after))
    gaps = GAPS if are_all else GAPS_BETWEEN_SOME
    blink = find_blinks(aligned) if change.glasses is None and not own_eyes else None
    one_pair = change.glasses == "on" and config.region == "face"  # another shows all that changes in it
    rims = lru_cache(2 * LOOKED_AT)(partial(rims_of_clear_glasses, aligned, before, after))

    def of_scene(scene: range) -> Iterator[Layer]:
        if one_pair and len(scene) > 1 and (half := best_half(aligned, scene, rims)):
            [layer] = detail_layers(aligned, drawn, max(size, CLOSE_UP), "on", scenes=[range(half.at, half.at + 1)])
            if pair := pair_of(half, layer, aligned):
                yield from wearing(pair.resized(size), half.at, aligned, scene, rims, hidden)
                return
        if one_pair and len(scene) > 1:
            first = aligned.frame_ids[scene[0]]
            log.info("stitch: no clear lens with a whole rim from frame %d on; each frame has its own glasses", first)
        layers = detail_layers(aligned, drawn, size, change.glasses, gaps, own_eyes, [scene])
        for at, layer in zip(scene, layers, strict=True):
            layer = layer.faded(mask(at, size))
            if change.glasses in COME:
                layer = with_arms(layer, aligned, at, hidden(at))
            yield layer if blink is None else layer.faded(1 - cv2.resize(blink(at), (size, size)))

    return chain.from_iterable(map(of_scene, aligned.scenes))
