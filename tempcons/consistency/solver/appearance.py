"""Steady colours without optical flow: what looks alike in the source, nearby in space and time, gets the same edit.

This serves where the flow fails, as on a fast arm. It is a bilateral grid (Chen et al. 2007) over time, place and a
palette of the source's colours. A frame's mean colour in each cell is replaced by that of the frames around it.
"""

from bisect import bisect_left
from collections.abc import Sequence

import cv2
import numpy as np
from PIL import Image

from tempcons.base.arrays import pixel_grid, sample, size_of
from tempcons.base.frames import evenly_spaced, reduced_size
from tempcons.base.runtime.streams import shared_cache
from tempcons.consistency.solver.pixels import below, guided_filter
from tempcons.consistency.solver.scene import SceneFrames

COLOURS, PALETTE_FRAMES = 24, 16  # the size of the palette, and the number of frames that it is chosen from
CELLS = 48  # the number of the grid's cells along the longer side
SIGMA_INTENSITY, SIGMA_CELLS = 18.0, 0.9  # the blur of the grid along its colours and its places
# A colour moves fast if it is in a cell for less than this fraction of the time. Its places get this wider blur.
MIN_STAY, WIDE_CELLS = 0.4, 7.0
REACH_FRAMES = 16  # a frame's weight falls to 0 at this distance
MAX_STEPS = 5.0  # a change of more than this many usual steps is no flicker, but something like a caption
MIN_AREA = 0.01  # the fraction of a frame that a colour must cover for its flicker to count
FAINT = 4.0  # a wrong change of this intensity doesn't show


class Appearance:
    """Matches the frames of a scene by the colours of their source.

    A grid is (C + 1, colours, rows, columns): the weighted sums of C channels, and the sum of the weights.
    """

    def __init__(self, scene: SceneFrames) -> None:
        self.scene = scene
        self.size = size_of(scene.guide(scene.good[0]))
        samples = [scene.guide(scene.good[index])[::4, ::4] for index in evenly_spaced(len(scene.good), PALETTE_FRAMES)]
        self.palette = _picture(np.vstack(samples)).quantize(COLOURS, Image.Quantize.MAXCOVERAGE)
        colours = np.reshape(self.palette.getpalette() or [], (-1, 3))
        cells = reduced_size(self.size, CELLS)
        self.shape = len(colours), *cells
        self.kernels = [
            _gaussian(colours / SIGMA_INTENSITY),
            *(_gaussian(np.arange(n)[:, None] / SIGMA_CELLS) for n in cells),
        ]
        self.wide = [_gaussian(np.arange(n)[:, None] / WIDE_CELLS) for n in cells]
        places = (pixel_grid(self.size) + 0.5) * np.divide(cells, self.size)[::-1] - 0.5
        self.x, self.y = cv2.split(places.clip(0, np.subtract(cells, 1)[::-1]).astype(np.float32))
        self.cell = (np.rint(self.y) * cells[1] + np.rint(self.x)).astype(np.intp)
        kept = 2 * REACH_FRAMES + scene.window
        self._labels = shared_cache(self._find_labels, kept)
        self._grid = shared_cache(self._make_grid, kept)

    def steady(self, position: int, target: np.ndarray, known: np.ndarray) -> np.ndarray:
        """Return a frame's edit (h, w, C) with steady colours. It keeps its own detail and outlines.

        Args:
            target: (h, w, C) the steady colours that the flow has found. They carry over to what looks alike nearby.
            known: (h, w) from 0 to 1: where the target holds.
        """
        own = self.scene.edit(position)
        grid = self._grid(position)
        good = self.scene.good
        around = np.zeros_like(grid)
        for other in good[bisect_left(good, position - REACH_FRAMES + 1) : bisect_left(good, position + REACH_FRAMES)]:
            around += (REACH_FRAMES - abs(other - position)) * self._grid(other)
        mean = _means(grid)
        found = self._splat(position, target - own, known)
        # What moves fast is in other cells in most of the frames, so it is compared over a wider area.
        wide_own = self.wide[0] @ grid @ self.wide[1]
        wide_around = self.wide[0] @ around @ self.wide[1]
        stays = np.minimum(around[-1] / grid[-1] * (grid[-1].sum() / around[-1].sum()) / MIN_STAY, 1)
        change = stays * (_means(around) - mean) + (1 - stays) * (_means(wide_around) - _means(wide_own))
        change *= below((change**2).mean(0) / self._usual_steps(position), MAX_STEPS)
        change = (found[:-1] + grid[-1] * change) / (found[-1] + grid[-1])
        offset = _without_new_hues(self._slice(position, change), self._slice(position, mean + change) - own)
        # The edit's outlines may differ from the source's, where the offset would leave a fringe.
        return own + guided_filter(offset, own)

    def chroma_flicker(self, positions: Sequence[int]) -> float:
        """Return by what intensity the chroma of the least steady thing in some frames flickers, wherever it moves."""
        if len(positions) < 3:
            return 0.0
        sums = np.stack([self._grid(position).sum((2, 3)) for position in positions], 1)  # (C + 1, T, colours)
        colours = _means(sums)[:3] - _means(sums.sum(2, keepdims=True))[:3]  # a gain removes what all colours share
        flicker = np.median(np.diff(colours, 2, axis=1).std(0), 0) / 6**0.5
        areas = np.bincount(self._labels(positions[0]).ravel(), minlength=len(flicker)) / np.prod(self.size)
        return float(flicker[areas > MIN_AREA].max())

    def _usual_steps(self, position: int) -> np.ndarray:
        """Return the median squared step (colours, rows, columns) of each cell, in the frames around a position."""
        index = bisect_left(self.scene.good, position)
        means = [_means(self._grid(other)) for other in self.scene.good[max(index - 3, 0) : index + 4]]
        steps = np.sort((np.diff(means, axis=0) ** 2).mean(1), 0)
        return steps[len(steps) // 2] + 1

    def _find_labels(self, position: int) -> np.ndarray:
        """Return the index (h, w) of the palette's nearest colour for each pixel of the source."""
        return np.asarray(_picture(self.scene.guide(position)).quantize(palette=self.palette, dither=Image.Dither.NONE))

    def _make_grid(self, position: int) -> np.ndarray:
        return self._splat(position, self.scene.edit(position), np.ones(self.size, np.float32))

    def _splat(self, position: int, image: np.ndarray, weight: np.ndarray) -> np.ndarray:
        """Return the blurred grid of an image (h, w, C) with weights (h, w). Every second pixel is enough for it."""
        labels = self._labels(position)[::2, ::2]
        cell = self.cell[::2, ::2]
        image = image[::2, ::2]
        weight = weight[::2, ::2]
        index = (labels.astype(np.intp) * self.shape[1] * self.shape[2] + cell).ravel()
        planes = [*(plane * weight for plane in np.moveaxis(image, 2, 0)), weight]
        sums = np.array([np.bincount(index, plane.ravel(), np.prod(self.shape)) for plane in planes], np.float32)
        colours, rows, columns = self.kernels
        grid = rows @ sums.reshape(-1, *self.shape) @ columns
        return np.ascontiguousarray((colours @ grid.swapaxes(1, 2)).swapaxes(1, 2))

    def _slice(self, position: int, values: np.ndarray) -> np.ndarray:
        """Look up each pixel of a frame in values (C, colours, rows, columns), giving (h, w, C)."""
        stacked = cv2.merge(list(values.reshape(len(values), -1, self.shape[2])))
        y = self.y + self._labels(position).astype(np.float32) * self.shape[1]
        return sample(stacked, (self.x, y))


def _without_new_hues(offset: np.ndarray, to_mean: np.ndarray) -> np.ndarray:
    """Let an offset (h, w, C) change a pixel's chroma only towards the steady mean of its cell.

    Otherwise, the offset that makes blue trousers grey would make their white highlights orange.
    """
    to_chroma = np.zeros((offset.shape[2],) * 2)
    to_chroma[:3, :3] = np.eye(3) - 1 / 3
    chroma = cv2.transform(offset, to_chroma)
    limit = cv2.transform(to_mean, to_chroma)
    return offset - chroma + cv2.min(cv2.max(chroma, np.minimum(limit, -FAINT)), np.maximum(limit, FAINT))


def _means(grid: np.ndarray) -> np.ndarray:
    return grid[:-1] / grid[-1]


def _picture(image: np.ndarray) -> Image.Image:
    return Image.fromarray(cv2.convertScaleAbs(image))


def _gaussian(points: np.ndarray) -> np.ndarray:
    """Return the Gaussian kernel (N, N) of points (N, D). It never reaches 0, so no cell of a grid is empty."""
    squares = ((points[:, None] - points) ** 2).sum(2)
    return np.exp(-squares.clip(max=32) / 2).astype(np.float32)
