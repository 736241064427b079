"""Run ``tempcons paint`` on clips with a published result for the same edited frame, and compare the two.

python -m experiments.keyframes FOLDER OUT
python -m experiments.keyframes FOLDER OUT hat:44:64    # one clip, with two more keyframes from its reference

FOLDER has NAME_source.mp4, NAME_keyframe.png and NAME_reference.mp4. OUT gets the videos, and worst.jpg with the two
worst frames of each: the source, ours, the reference. docs/paint.md defines the scores.
"""

import argparse
from itertools import islice
from pathlib import Path

import cv2
import numpy as np
import pandas as pd
from PIL import Image

import tempcons
from tempcons.compositing.image_ops import blur, gray
from tempcons.errors import InputError
from tempcons.faces import mesh
from tempcons.filters.settings import ApplySettings
from tempcons.painting.footage import Footage
from tempcons.settings.cli import report_errors
from tempcons.video.clip import ClipConfig, open_clip

SCORE_PX, SHEET_PX, MAX_FRAMES = 256, 512, 80


def read_frames(path: Path) -> list[np.ndarray]:
    """Return the first frames (H, W, 3) uint8 of a video."""
    return list(islice(open_clip(ClipConfig(str(path))).frames.stream(), MAX_FRAMES))


def score_frames(*videos: list[np.ndarray]) -> pd.DataFrame:
    """Return ``reached`` and ``spill`` for each frame of a source, our result and the reference."""
    rows, threshold = [], None
    for frames in zip(*videos, strict=False):
        small = (cv2.resize(frame, (SCORE_PX, SCORE_PX), interpolation=cv2.INTER_AREA) for frame in frames)
        source, ours, theirs = (blur(frame.astype(np.float32), 1.5) for frame in small)
        theirs -= np.median(theirs - source, (0, 1))  # its tint of the whole frame is no edit
        wanted, missing, made = (
            gray(cv2.absdiff(*pair)) for pair in ((theirs, source), (theirs, ours), (ours, source))
        )
        threshold = threshold or np.percentile(wanted, 99.7) / 4
        edit = cv2.morphologyEx((wanted > threshold).view(np.uint8), cv2.MORPH_OPEN, np.ones((5, 5)))
        spill = made[cv2.dilate(edit, np.ones((25, 25))) == 0].mean()
        rows.append({"reached": 1 - (missing * edit).sum() / (wanted * edit).sum(), "spill": spill})
    return pd.DataFrame(rows)


def lip_sync(source: Path, *videos: list[np.ndarray]) -> np.ndarray:
    """Correlate the mouth's opening in the first video with that in each of the others."""
    network, openings = mesh.load_face_mesh(), []
    for heads, frames in zip(Footage.open(source, ApplySettings()).heads(), zip(*videos, strict=False), strict=False):
        for window in (mesh.face_window(head.points) for head in heads[:1]):
            openings.append([mesh.opening(network(frame, window)[0], mesh.INNER_LIPS) for frame in frames])
    return np.corrcoef(np.transpose(openings))[0, 1:]


def run_case(folder: Path, case: str, out: Path) -> tuple[dict[str, object], np.ndarray]:
    """Paint one clip; return its scores, and its row of the sheet."""
    name, *frame_ids = case.split(":")
    source, pictures = folder / f"{name}_source.mp4", [folder / f"{name}_keyframe.png"]
    reference = read_frames(folder / f"{name}_reference.mp4")
    for frame_id in frame_ids:
        pictures.append(out / f"{name}_{frame_id}.png")
        Image.fromarray(reference[int(frame_id)]).save(pictures[-1])
    painted = tempcons.paint(source, pictures, f"output.root={out}")
    videos = read_frames(source), read_frames(painted.result), reference
    scores, (ours, theirs) = score_frames(*videos), lip_sync(source, *videos)
    worst = scores["reached"].groupby(scores.index >= len(scores) / 2).idxmin()  # of either half
    row = np.hstack([cv2.resize(video[index], (SHEET_PX, SHEET_PX)) for index in worst for video in videos])
    summary = {"lip sync": ours, "of the reference": theirs, "poorly covered": painted.poorly_covered or ""}
    return scores.mean().to_dict() | summary, row


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("folder", type=Path)
    parser.add_argument("out", type=Path)
    parser.add_argument("cases", nargs="*", help="NAME or NAME:FRAME:...; default: all clips")
    options = parser.parse_args()
    names = sorted(path.name.removesuffix("_keyframe.png") for path in options.folder.glob("*_keyframe.png"))
    if not names:
        raise InputError("keyframes", f"{options.folder} has no NAME_keyframe.png", "see --help")
    options.out.mkdir(parents=True, exist_ok=True)
    cases = options.cases or names
    scores, rows = zip(*(run_case(options.folder, case, options.out) for case in cases), strict=True)
    Image.fromarray(np.vstack(rows)).save(options.out / "worst.jpg", quality=92)
    print(pd.DataFrame(scores, cases).to_markdown(floatfmt=".2f"))


if __name__ == "__main__":
    with report_errors():
        main()
