"""Compare ``tempcons steady`` with a published result on a whole scene (the table in docs/steady.md).

python -m experiments.benchmarks.scenes edited.mp4 --original original.mp4 --published theirs.mp4

All scores are fractions of the edit's. "near", "far" and "detail" are those of ``steady_scores``. "moving" is the
squared change of colour of fast patches, which are followed by block matching because optical flow loses them.
"""

import argparse
import tempfile
from collections.abc import Iterator
from itertools import product
from pathlib import Path

import cv2
import numpy as np
import pandas as pd

import tempcons
from experiments.benchmarks.compare_deflicker import read_frames
from experiments.benchmarks.steady_scores import SteadyScorer
from tempcons.api import setting
from tempcons.base.arrays import resized
from tempcons.base.frames import reduced_size
from tempcons.base.settings.cli import report_errors
from tempcons.consistency.solver.pixels import normalise_contrast

SIDE_PX, PATCH_PX, SEARCH_PX = 128, 4, 10  # the frames' longer side, a patch's side, and how far it may move
MAX_MISMATCH, MIN_CHANGE = 10.0, 25.0  # a fast patch differs by these intensities from its match, and from its place
MIN_PATCHES = 100

Patch = tuple[int, slice, slice]  # a frame's position, rows and columns


def fast_patches(source: np.ndarray) -> Iterator[tuple[Patch, Patch]]:
    """Yield each fast patch of small frames (T, h, w, 3), with its match in the next frame."""
    corners = [range(SEARCH_PX, side - SEARCH_PX - PATCH_PX, PATCH_PX // 2) for side in source.shape[1:3]]

    def patch(position: int, top: int, left: int, side: int = PATCH_PX) -> Patch:
        return position, slice(top, top + side), slice(left, left + side)

    for position, top, left in product(range(len(source) - 1), *corners):
        own = patch(position, top, left)
        area = patch(position + 1, top - SEARCH_PX, left - SEARCH_PX, PATCH_PX + 2 * SEARCH_PX)
        if np.mean((source[own] - source[patch(position + 1, top, left)]) ** 2) > MIN_CHANGE**2:
            squares, _, (x, y), _ = cv2.minMaxLoc(cv2.matchTemplate(source[area], source[own], cv2.TM_SQDIFF))
            if squares / source[own].size < MAX_MISMATCH**2:
                yield own, patch(position + 1, area[1].start + y, area[2].start + x)


def score_scene(source: np.ndarray | None, edit: np.ndarray, results: dict[str, np.ndarray]) -> pd.DataFrame:
    """Return a row of scores for each result. All videos are (T, H, W, 3) uint8."""

    def small(video: np.ndarray) -> np.ndarray:
        return np.array([resized(frame, reduced_size(edit.shape[1:3], SIDE_PX)) for frame in video], np.float32)

    patches = [] if source is None else list(fast_patches(small(source)))
    if source is None:
        source = np.stack([np.dstack([normalise_contrast(frame)] * 3) for frame in edit])
    scorer = SteadyScorer(source, edit)

    def scores(video: np.ndarray) -> pd.Series:
        frames = small(video)
        changes = [(frames[first] - frames[second]).mean((0, 1)) ** 2 for first, second in patches]
        moving = float(np.mean(changes)) if len(patches) >= MIN_PATCHES else np.nan
        return pd.Series(scorer.score(video) | {"moving": moving})[["near", "far", "moving", "detail"]]

    return pd.DataFrame({name: scores(video) for name, video in results.items()}).T / scores(edit)


def main() -> None:
    """Print the scores of our result and of the published one."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("edited")
    parser.add_argument("--original")
    parser.add_argument("--published", help="another method's result")
    parser.add_argument("--csv", type=Path, metavar="FILE", help="also save the table, and our result next to it")
    args = parser.parse_args()
    with report_errors(), tempfile.TemporaryDirectory() as scratch:
        folders = setting("output.root", args.csv.parent if args.csv else scratch), setting("output.cache", scratch)
        ours = tempcons.steady(*filter(None, (args.original, args.edited)), *folders).video
        results = {name: read_frames(path) for name, path in (("ours", ours), ("published", args.published)) if path}
        table = score_scene(read_frames(args.original) if args.original else None, read_frames(args.edited), results)
    print(table.round(2).to_string())
    if args.csv:
        table.to_csv(args.csv)


if __name__ == "__main__":
    main()
