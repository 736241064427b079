"""A run of a moving square to show on a page: two variants, whole frames, masks, and some hostile text."""

from pathlib import Path

import torch
from videos import moving_square

from tempcons.base.frames import Frames
from tempcons.consistency.metrics.evaluate import VideoMetrics
from tempcons.consistency.monitoring.mask_images import PairMasks
from tempcons.run.metrics.full_frames import Metrics
from tempcons.run.report.report import Run
from tempcons.video.write import VideoSettings, write_video

FRAMES, FPS, HEIGHT, WIDTH = 16, 8.0, 48, 64
WORST = 9
HOSTILE = "</script><script>window.hacked = 1</script><img src=x onerror='window.hacked = 1'>\"&"


def make_run(folder: Path) -> Run:
    """A run of 16 frames, 48x64; frame 9 has the largest error."""
    names = ("direct", "phase2", "smoothed_codes")
    return Run(
        title=f"a run {HOSTILE}",
        videos={name: tinted(blue) for name, blue in (("input", 0), ("direct", 60), ("phase2", 120))},
        fps=FPS,
        metrics={name: metrics(1 + place) for place, name in enumerate(names)},
        conditions={"flow": "dis"},
        manifest={"weights": [{"name": "generator"}, {"name": HOSTILE}]},
        settings={"clip": {"path": HOSTILE, HOSTILE: [1, 2]}, "lambda_r": 50.0},
        slice_row=0.5,
        masks={"phase1": {40: pair_masks()}, "phase2": {40: pair_masks(), 55: pair_masks()}},
        full=full_frames(folder),
    )


def tinted(blue: int) -> Frames:
    """The moving square with a constant blue channel, by which videos are known."""
    frames = moving_square(FRAMES, HEIGHT, WIDTH)
    frames[..., 2] = blue
    return Frames(frames)


def metrics(place: int) -> VideoMetrics:
    """Of a clip too short for E_long."""
    summary = {"e_warp": 1e-4 / place, "e_long": None, "lpips": 0.1, "sharpness": 1.0, "motion": 0.9}
    rows = [{"frame": t, "e_warp": 3e-4 if t == WORST else 1e-4, "distance": 0.1} for t in range(FRAMES)]
    return VideoMetrics(summary, [*rows[:-1], {"frame": FRAMES - 1, "distance": 0.1}])


def full_frames(folder: Path) -> dict[Path, Metrics]:
    """Small videos of whole frames and their slices."""
    names = ("source", "direct", "result")
    found: Metrics = {"e_warp": 5e-4, "sharpness": 0.9}
    return {
        write_video(folder / f"{name}.mp4", tinted(80 * blue), VideoSettings(FPS)): found
        for blue, name in enumerate(names)
    }


def pair_masks(in_domain: bool = True) -> PairMasks:
    """A gray frame that moves to the right, with a mask that grows from left to right."""
    ramp = torch.linspace(0, 1, 16).expand(1, 16, 16)
    flow = torch.stack([torch.full((16, 16), 2.0), torch.zeros(16, 16)])
    return PairMasks(torch.zeros(3, 16, 16), flow, ramp, ramp if in_domain else None, 1 - ramp)
