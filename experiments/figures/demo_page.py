"""Take the manual's picture of the page, with three edits on the demo clip.

python -m experiments.figures.demo_page docs/page.webp
"""

import argparse
import shutil
from io import BytesIO
from pathlib import Path
from tempfile import TemporaryDirectory

from PIL import Image

from experiments.benchmarks.bench_page import RECORD, choose, open_page
from tempcons.networks.weights import registry

TILES, TEXT, FRAME = ("round_glasses", "goatee"), "blue hair", 18
SETTLE_MS = 20_000  # for the tiles' pictures


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("out", help="the file to write")
    out = parser.parse_args().out
    with TemporaryDirectory() as folder, open_page(Path(folder), 1280, 760) as page:
        page.evaluate(RECORD)
        page.set_input_files("#file", shutil.copy(registry.require(["demo-clip"])["demo-clip"], f"{folder}/demo.mp4"))
        choose(page, TILES)
        page.click("#play")
        page.fill("#text", TEXT)
        page.keyboard.press("Enter")
        page.locator("#time").fill(str(FRAME))
        page.wait_for_timeout(SETTLE_MS)
        Image.open(BytesIO(page.screenshot())).save(out, quality=85)


if __name__ == "__main__":
    main()
