"""Run ``tempcons paint`` on clips with a published result for the same edited frame, and compare the two.

python -m experiments.benchmarks.keyframes FOLDER OUT
python -m experiments.benchmarks.keyframes FOLDER OUT all hat:44:64    # and hat with two more keyframes

FOLDER has NAME_source.mp4, NAME_keyframe.png and NAME_reference.mp4. OUT gets the videos, scores.csv, and worst.jpg
with the two worst frames of each: the source, ours, the reference. The columns are:

reached      1 minus our distance from the reference, relative to the source's, where the reference changes the source
spill        our mean change of intensity elsewhere
ceiling      what the reference itself reaches once its person is moved back to where the source has them
registered   what we reach against that registered reference
lip sync     correlation of the mouth's opening with the source's, by the face mesh; also for the reference
lip pixels   correlation of the lips' change over time with the source's, by their pixels; also for the reference
lip motion   standard deviation of the source's opening in px; near 1, the mesh's reaction to an edit outweighs it

Any difference of the reference from the source counts as its edit, also a head that is wider or moves otherwise, which
tempcons doesn't copy. A beard or a false nose disturbs the mesh, and a new colour of the lips lowers "lip pixels".

A keyframe that is restyled as a whole changes every pixel, so it has other columns:

closeness    1 minus our distance from the reference, relative to that of its first frame held still
flicker      mean change of intensity between frames along the source's flow; also for the reference, and our worst step
"""

import argparse
from itertools import islice
from pathlib import Path

import cv2
import numpy as np
import pandas as pd
from PIL import Image

import tempcons
from tempcons.base.arrays import blur, pixel_grid, sample
from tempcons.base.settings.cli import report_errors
from tempcons.compositing.image_ops import LOG_OFFSET, gray
from tempcons.compositing.keyframe_flow import dense_flow, structure
from tempcons.errors import InputError
from tempcons.faces import mesh
from tempcons.faces.head import Head
from tempcons.studio.filters.settings import ApplySettings
from tempcons.studio.keyframes.footage import Footage
from tempcons.studio.keyframes.redrawing import undo_redrawing
from tempcons.tools.registration import align
from tempcons.video.clip import ClipConfig, open_clip

SCORE_PX, SHEET_PX, MAX_FRAMES = 256, 512, 80


def read_frames(path: Path) -> list[np.ndarray]:
    """Return the first frames (H, W, 3) uint8 of a video."""
    return list(islice(open_clip(ClipConfig(str(path))).frames.stream(), MAX_FRAMES))


def score_frames(*videos: list[np.ndarray]) -> pd.DataFrame:
    """Return ``reached`` and ``spill`` for each frame of a source, our result and the reference."""
    rows = []
    threshold = None
    for frames in zip(*videos, strict=False):
        small = (cv2.resize(frame, (SCORE_PX, SCORE_PX), interpolation=cv2.INTER_AREA) for frame in frames)
        source, ours, theirs = (blur(frame.astype(np.float32), 1.5) for frame in small)
        theirs -= np.median(theirs - source, (0, 1))  # its tint of the whole frame is no edit
        wanted = gray(cv2.absdiff(theirs, source))
        missing = gray(cv2.absdiff(theirs, ours))
        made = gray(cv2.absdiff(ours, source))
        threshold = threshold or np.percentile(wanted, 99.7) / 4
        edit = cv2.morphologyEx((wanted > threshold).view(np.uint8), cv2.MORPH_OPEN, np.ones((5, 5)))
        spill = made[cv2.dilate(edit, np.ones((25, 25))) == 0].mean()
        rows.append({"reached": 1 - (missing * edit).sum() / (wanted * edit).sum(), "spill": spill})
    return pd.DataFrame(rows)


def score_restyled(*videos: list[np.ndarray]) -> pd.DataFrame:
    """Return the distances from the reference and the flicker, for each frame of a source, our result and that."""
    sources, ours, theirs = (
        [
            blur(cv2.resize(frame, (SCORE_PX, SCORE_PX), interpolation=cv2.INTER_AREA).astype(np.float32), 1)
            for frame in video
        ]
        for video in videos
    )
    rows = []
    for index in range(min(map(len, videos))):
        before = max(index - 1, 0)
        field = pixel_grid(sources[0].shape) + dense_flow(structure(sources[index]), structure(sources[before]))
        pairs = {"error": (ours[index], theirs[index]), "still": (theirs[0], theirs[index])}
        pairs |= {"flicker": (ours[index], sample(ours[before], field))}
        pairs |= {"their flicker": (theirs[index], sample(theirs[before], field))}
        rows.append({name: float(cv2.absdiff(*pair).mean()) for name, pair in pairs.items()})
    return pd.DataFrame(rows)


def registered(picture: np.ndarray, frame: np.ndarray, head: Head) -> np.ndarray:
    """Warp a frame of the reference onto the source's, as ``tempcons paint`` does with a keyframe."""
    matrix = align(picture, frame)[:2]
    size = frame.shape[1::-1]
    moved = cv2.warpAffine(picture, matrix, size, flags=cv2.INTER_CUBIC, borderMode=cv2.BORDER_REPLICATE)
    return undo_redrawing(moved.astype(np.float32), frame.astype(np.float32), head.points, head.pose.scale)


def score_lips(heads: list[Head], *videos: list[np.ndarray]) -> dict[str, float]:
    """Compare the lips of our result and of the reference with those of the source, which is the first video."""
    network = mesh.predict
    openings = []
    pixels = []
    lips = np.mean([head.pose.to_head(head.points[mesh.OUTER_LIPS]) for head in heads], axis=0)
    probes = np.concatenate(np.linspace(lips[1:10], lips[:10:-1], 12))  # fixed to the head, from lip to lip
    for head, *frames in zip(heads, *videos, strict=True):
        window = mesh.face_window(head.points)
        positions = head.pose.to_image(probes)[None, :, :2].astype(np.float32)
        openings.append([mesh.opening(network(frame, window)[0], mesh.INNER_LIPS) for frame in frames])
        pixels.append([np.log(gray(sample(frame, positions))[0] + LOG_OFFSET) for frame in frames])
    by_mesh = np.corrcoef(np.transpose(openings))[0]
    by_pixels = np.corrcoef(np.hstack(pixels - np.mean(pixels, 0)))[0]
    face_height = np.mean([np.linalg.norm(head.points[mesh.FOREHEAD] - head.points[mesh.CHIN]) for head in heads])
    return {
        "lip sync": by_mesh[1],
        "their lip sync": by_mesh[2],
        "lip pixels": by_pixels[1],
        "their lip pixels": by_pixels[2],
        "lip motion": np.std(openings, 0)[0] * face_height,
    }


def run_case(folder: Path, case: str, out: Path) -> tuple[dict[str, object], np.ndarray]:
    """Paint one clip; return its scores, and its row of the sheet."""
    name, *frame_ids = case.split(":")
    source = folder / f"{name}_source.mp4"
    pictures = [folder / f"{name}_keyframe.png"]
    reference = read_frames(folder / f"{name}_reference.mp4")
    for frame_id in frame_ids:
        pictures.append(out / f"{name}_{frame_id}.png")
        Image.fromarray(reference[int(frame_id)]).save(pictures[-1])
    painted = tempcons.paint(source, pictures, f"output.root={out}")
    videos = read_frames(source), read_frames(painted.result), reference
    if painted.is_restyled:
        scores = score_restyled(*videos)
        means = {"closeness": 1 - scores["error"].sum() / scores["still"].sum()}
        quality = -scores["error"]
        means |= scores[["flicker", "their flicker"]].mean().to_dict()
        means |= {"worst step": scores["flicker"].max(), "their worst step": scores["their flicker"].max()}
    else:
        heads = [head for [head] in islice(Footage.open(source, ApplySettings()).heads(), MAX_FRAMES)]
        scores = score_frames(*videos)
        in_place = list(map(registered, reference, videos[0], heads, strict=False))
        scores["ceiling"] = score_frames(videos[0], in_place, reference)["reached"]
        scores["registered"] = score_frames(*videos[:2], in_place)["reached"]
        means = scores.mean().to_dict() | score_lips(heads, *videos)
        quality = scores["reached"]
    worst = quality.groupby(scores.index >= len(scores) / 2).idxmin()  # of either half
    row = np.hstack([cv2.resize(video[index], (SHEET_PX, SHEET_PX)) for index in worst for video in videos])
    spans = ", ".join(f"{first} to {last}" for first, last in painted.poorly_covered)
    return means | {"poorly covered": spans}, row


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("folder", type=Path)
    parser.add_argument("out", type=Path)
    parser.add_argument("cases", nargs="*", help="NAME, NAME:FRAME:... or all, which is the default")
    options = parser.parse_args()
    names = sorted(path.name.removesuffix("_keyframe.png") for path in options.folder.glob("*_keyframe.png"))
    if not names:
        raise InputError("keyframes", f"{options.folder} has no NAME_keyframe.png", "see --help")
    options.out.mkdir(parents=True, exist_ok=True)
    cases = [name for case in options.cases or ["all"] for name in (names if case == "all" else [case])]
    scores, rows = zip(*(run_case(options.folder, case, options.out) for case in cases), strict=True)
    Image.fromarray(np.vstack(rows)).save(options.out / "worst.jpg", quality=92)
    table = pd.DataFrame(scores, cases).rename_axis("clip")
    table.to_csv(options.out / "scores.csv")
    print(table.to_markdown(floatfmt=".2f"))


if __name__ == "__main__":
    with report_errors():
        main()
