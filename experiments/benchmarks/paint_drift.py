"""Measure the drift and jitter of painted dots against the skin's optical flow.

    python -m experiments.benchmarks.paint_drift talk.mp4 other.mp4 [clip.num_frames=60]

Dots are painted on forehead, cheeks, nose and chin of the frame that ``tempcons frame`` chooses, and located in
each rendered frame. The flow is OpenCV's DIS on the source, which the tracker doesn't use. Jitter is a dot's motion
between consecutive frames minus the skin's. Drift is its distance from where the flow from the painted frame puts it.
"""

import sys
from collections.abc import Sequence
from pathlib import Path

import cv2
import numpy as np

from tempcons.faces.crop import source_to_crop, transform
from tempcons.faces.head import Head
from tempcons.faces.mesh_detection import HeadImage
from tempcons.faces.mesh_tracking import CROP_PX, head_quad
from tempcons.studio.commands.apply import split_settings
from tempcons.studio.filters.paint import Paint
from tempcons.studio.filters.settings import parse_settings
from tempcons.studio.keyframes.bake import bake_paint
from tempcons.studio.keyframes.canvas import best_frames
from tempcons.studio.keyframes.footage import Footage
from tempcons.studio.keyframes.keyframe import Keyframe
from tempcons.studio.keyframes.picture import Picture
from tempcons.video.buffer import RgbBuffer

DOT_POINTS = [151, 50, 280, 195, 199]  # mesh indices
RADIUS = 0.05  # eye distances
EYES_PX = CROP_PX / 4


def bake_dots(frame: np.ndarray, head: Head) -> Paint:
    """Bake black dots at a head's ``DOT_POINTS``, from a transparent layer."""
    layer = np.zeros((*frame.shape[:2], 4), np.uint8)
    for centre in np.rint(16 * head.points[DOT_POINTS, :2]).astype(int).tolist():
        cv2.circle(layer, centre, round(16 * RADIUS * head.pose.scale), (0, 0, 0, 255), -1, cv2.LINE_AA, 4)
    return bake_paint([Keyframe(Picture(Path(), layer), np.eye(3)[:2], RgbBuffer(frame), head)])


def find_dots(paint: Paint, size: tuple[int, int], head: Head) -> np.ndarray:
    """Return the positions (5, 2) in px of the rendered dots; NaN where a dot is occluded."""
    canvas = RgbBuffer(np.full((*size, 3), 255, np.uint8))
    paint.render(head, canvas)
    rows, columns = np.nonzero(canvas.pixels[..., 0] < 255)
    pixels = np.column_stack([columns, rows])
    opacity = 1 - canvas.pixels[rows, columns, 0] / 255
    nearest = np.linalg.norm(pixels[:, None] - head.points[DOT_POINTS, :2], axis=2).argmin(1)
    area, x, y = (np.bincount(nearest, opacity * values, len(DOT_POINTS)) for values in (1, columns, rows))
    area[area < 0.5 * np.pi * (RADIUS * head.pose.scale) ** 2] = np.nan
    return np.column_stack([x, y]) / area[:, None]


def flow_errors(before: tuple[np.ndarray, np.ndarray], after: tuple[np.ndarray, np.ndarray]) -> np.ndarray:
    """Return the dots' distances (5,) from where the flow moves them, in percent of the eye distance.

    Each argument is a grey head crop and the dots (5, 2) in it.
    """
    flow = cv2.DISOpticalFlow.create(cv2.DISOPTICAL_FLOW_PRESET_MEDIUM).calc(before[0], after[0], None)  # type: ignore[call-overload]
    positions = np.nan_to_num(before[1]).astype(np.float32)[None]
    expected = before[1] + cv2.remap(flow, positions, None, cv2.INTER_LINEAR)[0]  # type: ignore[call-overload]
    return 100 * np.linalg.norm(after[1] - expected, axis=1) / EYES_PX


def measure(footage: Footage) -> tuple[np.ndarray, np.ndarray]:
    """Return drift and jitter (N,) of all visible dots in all frames, in percent of the eye distance."""
    best = best_frames(footage)[0]
    heads = list(footage.heads())
    paint = bake_dots(footage.clip.frames.take(best), heads[best][0])
    crops = {}
    for position, (frame, frame_heads) in enumerate(zip(footage.clip.frames.stream(), heads, strict=True)):
        if frame_heads:
            quad = head_quad(frame_heads[0].points)
            dots = find_dots(paint, footage.clip.frames.size, frame_heads[0])
            image = HeadImage.around(RgbBuffer(frame), frame_heads[0].points)
            crops[position] = image.flow_crop(quad), transform(source_to_crop(quad, CROP_PX), dots)
    drift = np.concatenate([flow_errors(crops[best], crop) for crop in crops.values()])
    jitter = np.concatenate([flow_errors(crops[index - 1], crops[index]) for index in crops if index - 1 in crops])
    return drift[np.isfinite(drift)], jitter[np.isfinite(jitter)]


def main(arguments: Sequence[str]) -> None:
    """Print a row for each clip."""
    clips, settings = split_settings(arguments)
    print("| clip | drift: median | 95th percentile | jitter: median | 95th percentile |\n" + "| --- " * 5 + "|")
    for clip in map(Path, clips):
        measured = measure(Footage.open(clip, parse_settings(settings)))
        print(
            f"| {clip.stem} |",
            *(f"{value:.1f} |" for values in measured for value in np.percentile(values, [50, 95])),
            flush=True,
        )


if __name__ == "__main__":
    main(sys.argv[1:])
