"""Edit the first frame of any clip, to time ``tempcons paint``: writes hat.png, clothes.png and restyled.png.

python -m experiments.benchmarks.drawn_keyframes CLIP OUT
python -m experiments.benchmarks.bench --apply OUT/clothes.png clip.path=CLIP
"""

import argparse
from pathlib import Path

import cv2
import numpy as np
from PIL import Image

from experiments.figures.demo_hat import draw_hat
from tempcons.compositing.image_ops import blur, gray, pixel_grid, ramp
from tempcons.errors import InputError
from tempcons.faces import mesh
from tempcons.faces.head import Head
from tempcons.faces.masks.person import segment_person
from tempcons.filters.settings import ApplySettings
from tempcons.painting.footage import Footage
from tempcons.settings.cli import report_errors

CLOTH = 235, 190, 50
NECKLINE = 1.7  # its radius around the mouth, in eye distances


def draw_shirt(frame: np.ndarray, head: Head) -> np.ndarray:
    """Return a frame (H, W, 3) uint8 in which an opaque checked shirt covers the whole body."""
    scale = head.pose.scale
    person = segment_person(frame, head.points[mesh.NOSE_BRIDGE, :2], scale, True)
    x, y = cv2.split((pixel_grid(frame.shape) - head.points[mesh.INNER_LIPS, :2].mean(0)) / scale)
    alpha = (ramp(person, (0.3, 0.5)) * ramp(np.minimum(np.hypot(x, y) - NECKLINE, y), (0, 0.03)))[..., None]
    shading = 0.6 + blur(gray(frame), 0.2 * scale) / 640 + 0.05 * (np.sin(12 * x) + np.sin(12 * y))
    return np.rint(frame + alpha * (shading[..., None] * CLOTH - frame)).clip(0, 255).astype(np.uint8)


def draw_cartoon(frame: np.ndarray) -> np.ndarray:
    """Return a frame (H, W, 3) uint8 with flat, warm colours and dark outlines."""
    flat = cv2.bilateralFilter(frame, 0, 40, 0.006 * max(frame.shape)).astype(np.float32)
    grey = gray(flat)
    lines = ramp(blur(grey, 3.0) - blur(grey, 1.2), (0.5, 3.0))[..., None]
    colours = 1.8 * (flat - grey[..., None]) + (40 + 0.9 * grey)[..., None] * [1.05, 0.95, 0.8]
    return np.rint(colours * (1 - 0.85 * lines)).clip(0, 255).astype(np.uint8)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("clip", type=Path)
    parser.add_argument("out", type=Path)
    options = parser.parse_args()
    footage = Footage.open(options.clip, ApplySettings())
    if not (heads := next(footage.heads())):
        raise InputError("keyframes", f"the first frame of {options.clip} has no face", "choose another clip")
    options.out.mkdir(parents=True, exist_ok=True)
    frame = footage.clip.frames.take(0)
    Image.fromarray(draw_hat(frame, heads[0])).save(options.out / "hat.png")
    Image.fromarray(draw_shirt(frame, heads[0])).save(options.out / "clothes.png")
    Image.fromarray(draw_cartoon(frame)).save(options.out / "restyled.png")


if __name__ == "__main__":
    with report_errors():
        main()
