"""Temporally consistent colours, solved at a small size along the flow of the original.

Some frames, the keys, get the colours that the frames around them agree on; these are made the same along the flow over
long ranges. The frames between take their colours from the keys before and after them.
"""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass

import numpy as np
import torch
import torch.nn.functional as F
from kornia.filters import gaussian_blur2d
from torch import Tensor

from tempcons.consistency.along_flow import PairsAlongFlow, steady_video
from tempcons.frames import Frames
from tempcons.networks.flow import DISFlow, FlowNetwork
from tempcons.warp import Mode

EVERY = 8  # frames from one key to the next
GAPS = (1, 2, 4)  # between keys that are compared
WINDOW, KNOWN = 32, 8  # keys solved at once, and how many of them the window before has solved
KEY_PULL, KEY_STEPS = 0.05, 60
ROUNDS, WRONG = 3, 0.25  # of the robust mean; what counts as an outlier, on [-1, 1]
SLOW_PX = 2.0  # what is finer keeps the frame's own detail
PART = 32  # frames
STEPS, PULL = 5, 0.5
LEAST_WEIGHT = 1e-3
UNSURE = 0.02  # weight of the keys below which a frame mostly keeps what it shows
FILL_PX = 16  # from how far a place that no key shows takes its change of colour

KEY_FLOW, FLOW = DISFlow(upscale=1), DISFlow()


@dataclass(frozen=True)
class Guide:
    """What tells flicker from change: the frames on which flow is estimated, and the layers of the edit's overlays."""

    frames: Frames
    overlays: Frames

    def images(self, positions: Sequence[int] | slice) -> Tensor:
        """(B, 6, h, w) in [-1, 1]: the channels of both."""
        return torch.cat([self.frames.images(positions), self.overlays.images(positions)], 1)


def key_colours(edited: Frames, guide: Guide, scenes: Sequence[range]) -> Iterator[Tensor]:
    """(1, 3, h, w) colours of one key after another, window by window; a window begins where the last one ended."""
    keys = [(position, scene) for scene in scenes for position in scene[::EVERY]]
    agreed: list[Tensor] = []
    known: Tensor | None = None
    for start in range(0, len(keys), WINDOW - KNOWN):
        window = keys[start : start + WINDOW]
        agreed = agreed[WINDOW - KNOWN :]
        agreed += [agreed_colours(edited, guide, *key) for key in window[len(agreed) :]]
        pairs = [(i, i + gap) for i in range(len(window)) for gap in GAPS if i + gap < len(window)]
        same_scene = [(i, j) for i, j in pairs if window[i][1] == window[j][1]]
        found = torch.cat(agreed)
        if same_scene:
            images = guide.images([position for position, _ in window])
            compared = along(images, same_scene, KEY_FLOW, "bilinear")
            found = steady_video(found, compared, KEY_STEPS, KEY_PULL, known=known)
        yield from found[0 if known is None else len(known) :].split(1)
        known = found[WINDOW - KNOWN :]
        if start + WINDOW >= len(keys):
            return


def along(
    images: Tensor,
    pairs: Sequence[tuple[int, int]],
    flow: FlowNetwork,
    mode: Mode = "bicubic",
    shares: Sequence[float] | None = None,
) -> PairsAlongFlow:
    """Pairs of a guide's images (T, 6, h, w)."""
    # Changes are averaged over the channels; with the factor, the overlays' add to those of the frames.
    return PairsAlongFlow(images[:, :3], 2**0.5 * images, pairs, flow, mode, shares)


def agreed_colours(edited: Frames, guide: Guide, key: int, scene: range) -> Tensor:
    """(1, 3, h, w): the robust mean of a key and the frames around it, warped onto it."""
    around = range(max(scene.start, key - EVERY + 1), min(scene.stop, key + EVERY))
    others = [position for position in around if position != key]
    own = edited.images([key])
    if not others:
        return own
    pairs = along(guide.images([key, *others]), [(0, i) for i in range(1, len(others) + 1)], KEY_FLOW)
    moved = torch.cat([own, pairs.to_first(edited.images(others))])
    seen = torch.cat([torch.ones_like(own[:, :1]), pairs.weight_first.square()])
    found = weighted_median(moved, seen)
    for _ in range(ROUNDS):
        weight = seen * (trust(moved, found) + LEAST_WEIGHT)
        found = (weight * moved).sum(0, keepdim=True) / weight.sum(0, keepdim=True)
    return found


def weighted_median(frames: Tensor, weights: Tensor) -> Tensor:
    """(1, 3, h, w) of frames (T, 3, h, w) with weights (T, 1, h, w): a frame that shows something else has no vote."""
    values, order = frames.sort(0)
    below = weights.expand_as(frames).gather(0, order).cumsum(0)
    return values.gather(0, (below < below[-1:] / 2).sum(0, keepdim=True))


def trust(frames: Tensor, expected: Tensor) -> Tensor:
    """(T, 1, h, w) in [0, 1]: robust weights, low where a frame differs much from ``expected``."""
    difference = blur((frames - expected).square().mean(1, keepdim=True), SLOW_PX)
    return torch.exp(-(difference / WRONG**2).square())


def blur(images: Tensor, sigma: float) -> Tensor:
    """Gaussian, of a standard deviation in px."""
    size = 2 * round(3 * sigma) + 1
    return gaussian_blur2d(images, (size, size), (sigma, sigma))


def wide_blur(images: Tensor) -> Tensor:
    """The mean of images (T, C, h, w) over about ``FILL_PX`` around each pixel."""
    coarse = F.avg_pool2d(F.avg_pool2d(images, FILL_PX, ceil_mode=True), 3, 1, 1, count_include_pad=False)
    return F.interpolate(coarse, images.shape[-2:], mode="bilinear")


def changes(edited: Frames, guide: Guide, scenes: Sequence[range], keys: np.ndarray) -> Iterator[np.ndarray]:
    """(B, h, w, 4) float16, frame after frame: the change towards ``keys`` (K, 3, h, w), and how far it is trusted."""
    first = 0
    for scene in scenes:
        for start in range(scene.start, scene.stop, PART):
            stop = min(start + PART, scene.stop)
            # What is further away than the number of steps has no influence.
            part = range(max(scene.start, start - STEPS), min(scene.stop, stop + STEPS))
            found = _changes(edited, guide, part, scene, keys[first : first + len(scene[::EVERY])])
            yield found[start - part.start : stop - part.start].permute(0, 2, 3, 1).half().numpy()
        first += len(scene[::EVERY])


def _changes(edited: Frames, guide: Guide, part: range, scene: range, keys: np.ndarray) -> Tensor:
    """(T, 4, h, w) of a part of a scene."""
    direct, images = edited.images(slice(part.start, part.stop)), guide.images(slice(part.start, part.stop))
    expected, weight = _from_keys(images, guide, part, scene, keys)
    change = expected - weight * direct
    around = wide_blur(change) / (wide_blur(weight) + UNSURE)
    slow = (blur(change, SLOW_PX) + UNSURE * around) / (blur(weight, SLOW_PX) + UNSURE)
    video = direct + slow
    expected = (expected + UNSURE * video) / (weight + UNSURE)
    trusted = trust(video, expected)
    video = trusted * video + (1 - trusted) * expected
    if len(part) > 1:
        neighbours = along(images, [(i, i + 1) for i in range(len(part) - 1)], FLOW)
        video = steady_video(video, neighbours, STEPS, PULL)
    return torch.cat([video - direct, trusted], 1)


def _from_keys(images: Tensor, guide: Guide, part: range, scene: range, keys: np.ndarray) -> tuple[Tensor, Tensor]:
    """The colours of the keys before and after each frame, moved onto it: their sum by weight, and the weight."""
    positions = scene[::EVERY]
    first, last = (part.start - scene.start) // EVERY, min((part[-1] - scene.start) // EVERY + 1, len(positions) - 1)
    used = range(first, last + 1)
    pairs, shares = [], []
    for i, position in enumerate(part):
        for j, key in enumerate(used):
            if (apart := abs(positions[key] - position)) < EVERY:
                pairs.append((i, len(part) + j))
                shares.append(1 - apart / EVERY)
    both = torch.cat([images, guide.images([positions[key] for key in used])])
    found = along(both, pairs, KEY_FLOW, shares=shares)
    colours = torch.from_numpy(np.array(keys[first : last + 1], np.float32))
    video = torch.cat([torch.zeros_like(images[:, :3]), colours])
    return found.others(video)[: len(part)], found.weights(len(both))[: len(part)]
