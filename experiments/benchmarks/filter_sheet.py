"""Show each ready-made filter on twelve people, and measure how visible it is and whether it changes the skin's tone.

    python -m experiments.benchmarks.filter_sheet CLIPS --out runs/sheets
    python -m experiments.benchmarks.filter_sheet CLIPS --filters beard:grey older --people fringe:20 hat_beard:20

CLIPS is a folder with the clips, at any depth. Look at the sheets whenever a filter changes.
"""

import argparse
from collections.abc import Sequence
from functools import cache
from pathlib import Path

import cv2
import numpy as np
from PIL import Image
from tabulate import tabulate

from tempcons.base.settings.cli import report_errors
from tempcons.compositing.renderer import Renderer
from tempcons.errors import InputError
from tempcons.faces.crop import source_to_crop
from tempcons.faces.head import Head, TrackedHead
from tempcons.faces.masks.choice import choose_parser
from tempcons.faces.raster import fill_polygon
from tempcons.faces.tracking.tracker import PersonChoice, Tracker
from tempcons.studio.filters.catalogue import READY_MADE, find_filter
from tempcons.video.buffer import RgbBuffer
from tempcons.video.read import probe, read_pyav

# Clip and frame, from dark skin to fair.
PEOPLE = """
    dim_studio:16 profile:4 locs_grimace:16 outdoors_480p:50 speaker:38 turn_long_hair:80 thumbs_up:90 older_source:10
    blonde_source:21 phone_at_cheek:4 hair_moustache_source:20 eyeglasses_source:20
""".split()  # noqa: SIM905
TILE_PX, COLUMNS = 384, 4
BARE_SKIN = [109, 10, 338, 9], [197, 363, 4, 134]  # polygons of mesh points on the forehead and the nose
VISIBLE_AREA = 0.1  # square eye distances; about half of the lips


@cache
def tracked_frame(clips: Path, person: str, commercial_use: bool) -> tuple[np.ndarray, TrackedHead]:
    """Return the frame that "CLIP:FRAME" names and its head; raise InputError if there is none."""
    name, _, frame_id = person.partition(":")
    if (path := next(clips.rglob(f"{name}.mp4"), None)) and frame_id.isdigit():
        [pixels] = read_pyav(probe(path), [int(frame_id)])
        [(_, heads)] = Tracker(PersonChoice("largest"), choose_parser(commercial_use), 25)([RgbBuffer(pixels)])
        if heads:
            return pixels, heads[0]
    raise InputError("sheet", f"no face for {person} in {clips}", "name your own with --people CLIP:FRAME")


def colour_changes(before: np.ndarray, after: np.ndarray, head: Head) -> tuple[float, float]:
    """Return the CIE76 differences of the most changed ``VISIBLE_AREA``, and of the bare skin's median colour."""
    before = cv2.cvtColor(before / np.float32(255), cv2.COLOR_RGB2Lab)
    after = cv2.cvtColor(after / np.float32(255), cv2.COLOR_RGB2Lab)
    largest = np.sort(np.linalg.norm(after - before, axis=2), axis=None)[-round(VISIBLE_AREA * head.pose.scale**2) :]
    skin = np.max([fill_polygon(head.points[part], before.shape[:2]) for part in BARE_SKIN], axis=0) > 0.5
    return float(largest.mean()), float(np.linalg.norm(np.median(after[skin], 0) - np.median(before[skin], 0)))


def render_sheet(name: str, clips: Path, people: Sequence[str]) -> tuple[np.ndarray, np.ndarray]:
    """Return a filter's sheet, and the :func:`colour_changes` (N, 2) of each person."""
    filter_ = find_filter(name)
    tiles = []
    changes = []
    for person in people:
        pixels, tracked = tracked_frame(clips, person, filter_.commercial_use)
        frame = RgbBuffer(pixels)
        Renderer(filter_.layers).render(0, frame, [tracked])
        changes.append(colour_changes(pixels, frame.pixels, tracked.head))
        quad = 1.25 * tracked.head.quad - 0.25 * tracked.head.quad.mean(0)
        tile = cv2.warpAffine(
            frame.pixels, source_to_crop(quad, 2 * TILE_PX), (2 * TILE_PX,) * 2, flags=cv2.INTER_CUBIC
        )
        tiles.append(cv2.resize(tile, (TILE_PX, TILE_PX), interpolation=cv2.INTER_AREA))
    tiles += -len(tiles) % COLUMNS * [0 * tiles[0]]
    return np.vstack([np.hstack(tiles[at : at + COLUMNS]) for at in range(0, len(tiles), COLUMNS)]), np.array(changes)


def main(arguments: Sequence[str] | None = None) -> None:
    """Write one sheet for each filter, and print the worst person's figures."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("clips", type=Path, metavar="CLIPS")
    parser.add_argument("--out", type=Path, default=Path("runs/sheets"), help="default runs/sheets")
    parser.add_argument("--filters", nargs="+", default=[*READY_MADE, "hair:blue", "lipstick:nude", "beard:grey"])
    parser.add_argument("--people", nargs="+", default=PEOPLE, metavar="CLIP:FRAME")
    options = parser.parse_args(arguments)
    rows = []
    for name in options.filters:
        sheet, changes = render_sheet(name, options.clips, options.people)
        options.out.mkdir(parents=True, exist_ok=True)
        Image.fromarray(sheet).save(options.out / f"{Path(name).stem.replace(':', '_')}.jpg", quality=95)
        visible, tone = changes.T
        rows.append((name, visible.min(), options.people[visible.argmin()], tone.max(), options.people[tone.argmax()]))
    print(tabulate(rows, ("filter", "least change", "on", "most change of tone", "on"), "github", ".1f"))


if __name__ == "__main__":
    with report_errors():
        main()
