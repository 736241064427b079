"""Measure quality on real people: run pairs of clip and edit, score the delivered videos, and show their worst frames.

    python -m experiments.benchmarks.quality CLIPS --out runs/before --commit HEAD~5
    python -m experiments.benchmarks.quality CLIPS --out runs/now --against runs/before

CLIPS is a folder with the clips that the list of pairs names, at any depth. Each pair leaves its run and a contact
sheet in the output folder, next to scores.csv. Running the command again renders only the pairs whose video is missing.
"""

import argparse
import os
import subprocess
import sys
from collections.abc import Mapping, Sequence
from pathlib import Path
from tempfile import TemporaryDirectory

import cv2
import numpy as np
import pandas as pd
import yaml
from PIL import Image

from experiments.folders import ROOT, find_clip
from tempcons.api import compose, setting
from tempcons.base.cache import Cache
from tempcons.base.frames import evenly_spaced
from tempcons.base.settings.cli import report_errors
from tempcons.errors import InputError
from tempcons.faces.align import track_face
from tempcons.faces.crop import crop_face
from tempcons.run.metrics.delivered import COLUMNS, FaceScorer, Scores
from tempcons.run.preflight import fetch_files
from tempcons.video.clip import read_clip
from tempcons.video.read import probe, read_pyav

PAIRS = Path(__file__).with_suffix(".yaml")
VIDEO = "full.mp4"
TILE_PX = 384  # side of a face on a contact sheet
EVENLY_SPACED_FRAMES = 2  # evenly spaced frames on it, besides the worst ones


def read_pairs(path: Path) -> dict[str, list[str]]:
    """Read a list of pairs; raise InputError if it is missing or has another form."""
    form = "each line must be NAME: [CLIP, SETTING, ...], such as speaker-beard: [speaker, edit=beard]"
    try:
        pairs = yaml.safe_load(path.read_bytes())
    except OSError as error:
        raise InputError("quality", f"can't read {path} ({error.strerror})", "check --pairs") from error
    except yaml.YAMLError as error:
        raise InputError("quality", f"{path} is not valid YAML", form) from error
    if not (pairs and isinstance(pairs, dict) and all(pair and isinstance(pair, list) for pair in pairs.values())):
        raise InputError("quality", f"{path} is not a list of pairs", form)
    return {str(name): list(map(str, pair)) for name, pair in pairs.items()}


def settings_of(pair: Sequence[str], clips: Path, frames: int) -> list[str]:
    """Return the settings of a pair's run; raise InputError if its clip is missing."""
    name, *settings = pair
    return [setting("clip.path", find_clip(clips, name)), f"clip.num_frames={frames}", *settings]


def run_pair(code: Path, settings: Sequence[str], folder: Path, cache: Path) -> None:
    """Render a pair's video with the code in a folder."""
    output_settings = (
        setting("hydra.run.dir", folder),
        setting("output.root", folder.parent),
        setting("output.cache", cache),
    )
    command = [
        sys.executable,
        str(code / "train.py"),
        *settings,
        *output_settings,
        "logger.wandb=disabled",
        "metrics.every_epochs=0",
    ]
    subprocess.run(command, env={**os.environ, "PYTHONPATH": str(code)}, stdout=sys.stderr, check=True)


def score_pair(settings: Sequence[str], videos: Mapping[str, Path], cache: Path, sheet: Path) -> dict[str, Scores]:
    """Score a pair's videos, by name, and write their contact sheet."""
    config = compose(*settings)
    fetch_files(config)
    clip = read_clip(config.clip, Cache(cache))
    geometry = track_face(clip, config.align, TILE_PX, Cache(cache))
    indices = np.searchsorted(clip.frame_ids, geometry.aligned.frame_ids).tolist()
    scorer = FaceScorer(geometry)
    streams = {"source": read_pyav(probe(clip.source), geometry.aligned.frame_ids.tolist())}
    streams |= {name: read_pyav(probe(path), indices) for name, path in videos.items()}
    frames = {name: list(scorer.watch(name, stream)) for name, stream in streams.items()}
    scores = scorer.compute()
    captions = dict.fromkeys(evenly_spaced(len(indices), EVENLY_SPACED_FRAMES), "")
    for name in videos:
        per_frame = scores[name].per_frame
        captions[int(per_frame["flicker"].argmax())] = f"most flicker ({name})"
        captions[int(per_frame["change"].argmin())] = f"weakest ({name})"
    captions[int(scores[list(videos)[-1]].per_frame["lip_error"].argmax())] = "lips differ most"
    rows = [
        [
            _tile(video[index], scorer.quads[index], f"{name} {indices[index]} {captions[index]}")
            for index in sorted(captions)
        ]
        for name, video in frames.items()
    ]
    Image.fromarray(np.vstack([np.hstack(row) for row in rows])).save(sheet)
    return {name: scores[name] for name in videos}


def _tile(frame: np.ndarray, quad: np.ndarray, label: str) -> np.ndarray:
    tile = crop_face(frame, quad, TILE_PX)
    return cv2.putText(tile, label, (4, 16), cv2.FONT_HERSHEY_SIMPLEX, 0.45, (255, 255, 0), 1, cv2.LINE_AA)


def main(arguments: Sequence[str] | None = None) -> None:
    """Print the table, and its medians."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("clips", type=Path, metavar="CLIPS")
    parser.add_argument("--out", type=Path, default=Path("runs/quality"), help="default runs/quality")
    parser.add_argument("--against", type=Path, metavar="FOLDER", help="the output folder of an earlier run")
    parser.add_argument("--commit", help="run this commit in place of the working tree")
    parser.add_argument(
        "--pairs", type=Path, default=PAIRS, help="list of pairs; default experiments/benchmarks/quality.yaml"
    )
    parser.add_argument("--only", nargs="+", metavar="PAIR", help="run only these pairs")
    parser.add_argument("--frames", type=int, default=60, help="frames of each clip; default 60")
    parser.add_argument("--cache", type=Path, default=Path(".cache/tempcons"), help="default .cache/tempcons")
    options = parser.parse_args(arguments)
    listed = read_pairs(options.pairs)
    out = options.out.absolute()
    if unknown := set(options.only or []) - set(listed):
        raise InputError("quality", f"no pair {', '.join(sorted(unknown))}", f"known: {', '.join(listed)}")
    pairs = {name: settings_of(listed[name], options.clips, options.frames) for name in options.only or listed}
    earlier = {"earlier": options.against} if options.against else {}
    if missing := [name for name in pairs for folder in earlier.values() if not (folder / name / VIDEO).is_file()]:
        raise InputError("quality", f"{options.against} lacks {', '.join(missing)}", "finish that run, or use --only")
    rows: dict[tuple[str, str], dict[str, float | None]] = {}
    with TemporaryDirectory() as scratch:
        code = Path(scratch) if options.commit else ROOT
        if options.commit:
            subprocess.run(["git", "clone", "--quiet", ROOT, code], check=True)
            subprocess.run(["git", "checkout", "--quiet", options.commit], cwd=code, check=True)
        for name, settings in pairs.items():
            if not (out / name / VIDEO).is_file():
                run_pair(code, settings, out / name, options.cache)
            videos = {run: folder / name / VIDEO for run, folder in (earlier | {"now": out}).items()}
            scores = score_pair(settings, videos, options.cache, out / f"{name}.png")
            rows |= {(name, run): run_scores.summary for run, run_scores in scores.items()}
    table = pd.DataFrame.from_dict(rows, orient="index", columns=COLUMNS).astype(float).rename_axis(["pair", "run"])
    table.to_csv(out / "scores.csv")
    medians = table.groupby("run").median().reset_index().assign(pair="median")
    print(pd.concat([table.reset_index(), medians]).to_markdown(index=False, floatfmt=".2f"))


if __name__ == "__main__":
    with report_errors():
        try:
            main()
        except subprocess.CalledProcessError as error:  # the subprocess has printed its error
            sys.exit(error.returncode)
