"""Time each step of a run against another commit, or time a filter against a plain FFmpeg transcode.

    python -m experiments.benchmarks.bench edit=smile
    python -m experiments.benchmarks.bench --against HEAD~5 --runs 5 clip.num_frames=24
    python -m experiments.benchmarks.bench --clip talk.mp4 --frames 1800 --height 1080 --runs 1
    python -m experiments.benchmarks.bench --busy
    python -m experiments.benchmarks.bench --apply beard --clip talk.mp4 --frames 300 --height 1080
    python -m experiments.benchmarks.bench --apply beard clip.path=talk.mp4

Each run starts from an empty cache. The commits alternate, so that other load on the machine affects both equally.
"""

import argparse
import compileall
import json
import os
import shutil
import subprocess
import sys
import time
from collections.abc import Iterator, Sequence
from concurrent.futures import ProcessPoolExecutor
from contextlib import contextmanager, nullcontext
from itertools import cycle, islice
from pathlib import Path
from tempfile import TemporaryDirectory

import cv2
import pandas as pd

from experiments.folders import ROOT
from tempcons.base.settings.argument import key_value_pairs
from tempcons.base.settings.cli import report_errors
from tempcons.errors import ConfigError, check_number
from tempcons.video.encode import H264, VideoSettings
from tempcons.video.read import probe, read_pyav
from tempcons.video.write import even_size, write_video

UNTIL_VIDEO, WHOLE, MEMORY, DISK = "until the video is written", "the whole run", "memory, MB", "cache, MB"
PROCESSOR, HELP = "processor time", "--help"


def long_clip(source: Path, frames: int, height: int, path: Path) -> Path:
    """Write a clip that loops forwards and backwards, centred in 16:9 frames with replicated borders."""
    video = probe(source)
    height, width = even_size((height, height * 16 // 9))
    forwards = list(read_pyav(video, range(min(frames, len(video)))))
    scaled_width = min(width, round(height * video.size[1] / video.size[0]))
    sides = (width - scaled_width) // 2, (width - scaled_width + 1) // 2
    scaled = (
        cv2.resize(frame, (scaled_width, height), interpolation=cv2.INTER_CUBIC)
        for frame in cycle(forwards + forwards[-2:0:-1])
    )
    wide = (cv2.copyMakeBorder(frame, 0, 0, *sides, cv2.BORDER_REPLICATE) for frame in scaled)
    return write_video(path, islice(wide, frames), VideoSettings(float(video.fps)))


@contextmanager
def one_core_busy() -> Iterator[None]:
    """Keep one core busy with another process."""
    with subprocess.Popen([sys.executable, "-c", "while True: pass"]) as other:
        try:
            yield
        finally:
            other.kill()


def timed_process(command: Sequence[str], code: Path = ROOT) -> dict[str, float]:
    """Run a command with the package in ``code``; return wall-clock seconds, CPU seconds and peak memory (Linux)."""
    start = time.time()
    with subprocess.Popen(command, env={**os.environ, "PYTHONPATH": str(code)}, stdout=sys.stderr) as run:
        _, status, usage = os.wait4(run.pid, 0)
    if status:
        raise subprocess.CalledProcessError(os.waitstatus_to_exitcode(status), command)
    return {WHOLE: time.time() - start, PROCESSOR: usage.ru_utime + usage.ru_stime, MEMORY: usage.ru_maxrss / 1024}


def timed_transcode(clip: str, folder: Path) -> dict[str, float]:
    """Time FFmpeg as it transcodes a clip into a folder, with our encoder's settings; see :func:`timed_process`."""
    if not shutil.which("ffmpeg"):
        raise ConfigError("bench", "the program ffmpeg is missing", "install it, to time a transcode")
    encoder = ["-c:v", "libx264", "-preset", H264["preset"], "-crf", str(VideoSettings.crf), "-c:a", "copy"]
    return timed_process(["ffmpeg", "-nostdin", "-v", "error", "-y", "-i", clip, *encoder, str(folder / "plain.mp4")])


def timed_filter(name: str, settings: Sequence[str], runs: int) -> pd.DataFrame:
    """Time ``tempcons apply`` and FFmpeg with the same encoder settings on ``clip.path``; see :func:`medians`."""
    clips = [value for name, value in key_value_pairs(settings) if name == "clip.path"]
    if not clips:
        raise ConfigError("bench", "--apply needs a clip", "give --clip or clip.path=VIDEO")
    others = [setting for setting in settings if not setting.startswith("clip.path=")]
    command = ["paint", clips[0], name] if Path(name).suffix == ".png" else ["apply", name, clips[0]]
    applied = []
    transcoded = []
    compile_package(ROOT)
    for _ in range(runs):
        with TemporaryDirectory() as folder:
            apply = [sys.executable, str(ROOT / "train.py"), *command, *others, f"output.root={folder}"]
            transcoded.append(pd.Series(timed_transcode(clips[0], Path(folder))))
            applied.append(pd.Series(timed_process(apply)))
    return medians(applied, transcoded).rename(columns={"seconds": "apply", "other": "transcode"})


def timed_run(code: Path, settings: Sequence[str], scratch: Path) -> pd.Series:
    """Run the code in a folder; return the seconds of each step and in total, peak memory (Linux) and cache size."""
    with TemporaryDirectory(dir=scratch) as folder:
        output = [f"output.root={folder}", f"output.cache={folder}/cache"]
        start = time.time()
        totals = timed_process([sys.executable, str(code / "train.py"), *output, *settings], code)
        totals[HELP] = timed_process([sys.executable, str(code / "train.py"), HELP], code)[WHOLE]
        results = Path(folder, "latest")
        totals[DISK] = sum(file.stat().st_size for file in Path(folder, "cache").rglob("*")) / 1e6
        video = next(results.glob("full.*"), None)
        written = {} if video is None else {UNTIL_VIDEO: video.stat().st_mtime - start}
        steps = pd.DataFrame(json.loads((results / "manifest.json").read_text(encoding="utf-8"))["steps"])
    return pd.concat([steps.groupby("step", sort=False)["seconds"].sum(), pd.Series(written | totals)])


def timed_commits(other: str | None, settings: Sequence[str], runs: int, scratch: Path) -> pd.DataFrame:
    """Time a run of the working tree, and of another commit if one is given; see :func:`medians`."""
    checkouts = [ROOT]
    if other:
        checkouts.append(scratch / "code")
        subprocess.run(["git", "clone", "--quiet", ROOT, checkouts[1]], check=True)
        subprocess.run(["git", "checkout", "--quiet", other], cwd=checkouts[1], check=True)
    for code in checkouts:
        compile_package(code)
    rounds = [[timed_run(code, settings, scratch) for code in checkouts] for _ in range(runs)]
    return medians(*zip(*rounds, strict=True))


def compile_package(code: Path) -> None:
    """Write the bytecode, as an installation or a first run does, so that no timed run includes that."""
    compileall.compile_dir(code / "tempcons", quiet=1)


def medians(runs: Sequence[pd.Series], others: Sequence[pd.Series] = ()) -> pd.DataFrame:
    """Tabulate the medians of the runs; with another commit's runs, also their medians and the ratio."""
    table = pd.DataFrame({"seconds": pd.DataFrame(runs).median()})
    if others:
        table["other"] = pd.DataFrame(others).median()
        table["ratio"] = table["seconds"] / table["other"]
    return table


def main(arguments: Sequence[str] | None = None) -> None:
    """Print the table."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--against", metavar="COMMIT", help="time this commit too")
    parser.add_argument("--apply", metavar="FILTER", help="time this filter or keyframe (.png) and a transcode")
    parser.add_argument("--runs", type=int, default=3, help="repetitions; default 3")
    parser.add_argument("--clip", type=Path, help="make the clip from this video, looped forwards and backwards")
    parser.add_argument("--frames", type=int, default=300, help="length of that clip; default 300")
    parser.add_argument("--height", type=int, default=720, help="height of that clip in px; default 720")
    parser.add_argument("--busy", action="store_true", help="keep one core busy with another process")
    parser.add_argument("--csv", type=Path, metavar="FILE", help="also save the table")
    parser.add_argument("settings", nargs="*", help="as for train.py")
    options = parser.parse_args(arguments)
    for name in ("runs", "frames", "height"):
        check_number(f"--{name}", getattr(options, name), 1)
    with TemporaryDirectory() as scratch, one_core_busy() if options.busy else nullcontext():
        settings = options.settings
        if options.clip:
            with ProcessPoolExecutor(1) as other_process:  # a child's peak memory would include this one's
                arguments_of_clip = options.clip, options.frames, options.height, Path(scratch, "clip.mp4")
                clip = other_process.submit(long_clip, *arguments_of_clip).result()
            settings = [f"clip.path={clip}", *settings]
        if options.apply:
            table = timed_filter(options.apply, settings, options.runs)
        else:
            table = timed_commits(options.against, settings, options.runs, Path(scratch))
    print(table.round(2).to_markdown())
    if options.csv:
        table.to_csv(options.csv)


if __name__ == "__main__":
    with report_errors():
        try:
            main()
        except subprocess.CalledProcessError as error:  # the subprocess has printed its error
            sys.exit(error.returncode)
