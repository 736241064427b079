"""Time the page in headless Chromium: ``python -m experiments.benchmarks.bench_page``. Run it on an idle machine.

It starts a server, drops the demo clip (cropped to 640 x 480, played forth and back) as soon as the page is there, and
uses the same frames as a camera. The browser shares the cores with the server. Frame rates count the pictures that the
page shows; Play is timed on its first pass, before any frame is cached.
"""

import shutil
import statistics
import subprocess
import sys
import tempfile
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path
from typing import TYPE_CHECKING

import cv2
import numpy as np

from tempcons.video.clip import DEMO, ClipConfig, open_clip
from tempcons.video.encode import VideoSettings
from tempcons.video.write import write_video

if TYPE_CHECKING:
    from playwright.sync_api import Page

HEIGHT, WIDTH, FPS = 480, 640, 30
REPEATS = 4  # of the clip forth and back: 19 s
MEASURED_MS = 6000
LIGHT, HEAVY = ("sunglasses",), ("sunglasses", "beard", "lipstick")
CHROMIUM = shutil.which("chromium") or shutil.which("chromium-browser") or shutil.which("google-chrome")
RECORD = """() => {
  window.drawn = [];
  document.querySelector('#frame').addEventListener('drawn', ({detail}) => window.drawn.push(
    {ms: performance.now(), edits: detail.url ?? detail.person, frame: detail.frame, capturedMs: detail.capturedMs}));
  addEventListener('change', () => (window.droppedMs = performance.now()), true);
}"""


def demo_frames() -> list[np.ndarray]:
    """Return the demo clip as RGB frames of 640 x 480, forth and back."""
    clip = open_clip(ClipConfig(DEMO))
    width = round(HEIGHT * clip.frames.size[1] / clip.frames.size[0])
    left = (width - WIDTH) // 2
    frames = [cv2.resize(frame, (width, HEIGHT))[:, left : left + WIDTH].copy() for frame in clip.frames.stream()]
    return frames + frames[::-1]


def fake_camera(path: Path) -> list[str]:
    """Write :func:`demo_frames` to a .mjpeg file; return the arguments with which Chromium takes it for a camera."""
    path.write_bytes(b"".join(cv2.imencode(".jpg", frame[..., ::-1])[1].tobytes() for frame in demo_frames()))
    flags = ["--use-fake-device-for-media-stream", "--use-fake-ui-for-media-stream"]
    return [*flags, f"--use-file-for-fake-video-capture={path}"]


def choose(page: Page, names: Sequence[str]) -> float:
    """Turn tiles on, wait for three different pictures with them, and return the page's time of the third in ms."""
    page.evaluate("window.drawn = []")
    for name in names:
        page.locator(f'.tile[data-edit="{name}"][aria-pressed=false]:visible').dispatch_event("click")
    edited = f"window.drawn.filter(({{edits}}) => edits.includes('{names[-1]}'))"
    page.wait_for_function(f"new Set({edited}.map((e) => e.frame ?? e.capturedMs)).size >= 3")
    return page.evaluate(f"{edited}[2].ms")


def measure(page: Page, title: str) -> None:
    """Print the frame rate of the next seconds, and Play's speed or the delay from camera frame to canvas."""
    page.evaluate("window.drawn = []")
    page.wait_for_timeout(MEASURED_MS)
    drawn = page.evaluate("window.drawn")
    delays = [frame["ms"] - frame["capturedMs"] for frame in drawn if frame.get("capturedMs")]
    seconds = (drawn[-1]["ms"] - drawn[0]["ms"]) / 1000
    if delays:
        detail = f"median delay {statistics.median(delays):.0f} ms"
    else:
        detail = f"{(drawn[-1]['frame'] - drawn[0]['frame']) / FPS / seconds:.2f} times real time"
    print(f"{title}: {(len(drawn) - 1) / seconds:.1f} frames a second, {detail}")


def time_page(page: Page, video: Path) -> None:
    page.evaluate(RECORD)
    for names in (LIGHT, HEAVY):  # the latter last, as a beard starts the inversion in the background
        page.click("#home")
        if names is HEAVY:
            time_camera(page)
        page.set_input_files("#file", video)
        seconds = (choose(page, names) - page.evaluate("window.droppedMs")) / 1000
        print(f"drop to a moving picture with {', '.join(names)}: {seconds:.1f} s")
        measure(page, f"Play with {', '.join(names)}")


def time_camera(page: Page) -> None:
    page.click("#camera")
    for names in (LIGHT, HEAVY):
        choose(page, names)
        measure(page, f"camera with {', '.join(names)}")
        page.click("#reset")
    page.click("#home")


@contextmanager
def open_page(folder: Path, width: int, height: int) -> Iterator[Page]:
    """Start a server that writes into ``folder``, and yield its page in a window of this size in px."""
    from playwright.sync_api import sync_playwright

    if CHROMIUM is None:
        raise SystemExit("error: this script needs Chromium; run: apt-get install chromium")
    with sync_playwright() as playwright:
        browser = playwright.chromium.launch(executable_path=CHROMIUM, args=fake_camera(folder / "camera.mjpeg"))
        page = browser.new_page(viewport={"width": width, "height": height})
        command = [sys.executable, "-m", "tempcons", "app", "--port=0", f"output.root={folder}"]
        with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as server:
            try:
                page.goto(next(line.split()[1] for line in server.stdout or () if line.startswith("open ")))
                page.wait_for_selector(".tile", state="attached")
                yield page
            finally:
                browser.close()
                server.terminate()


def main() -> None:
    with tempfile.TemporaryDirectory() as folder:
        video = write_video(Path(folder, "clip.mp4"), demo_frames() * REPEATS, VideoSettings(FPS, is_draft=True))
        with open_page(Path(folder), 1280, 720) as page:
            time_page(page, video)


if __name__ == "__main__":
    main()
