"""Render the manual's picture of the ready-made filters, on the first frame of the demo clip.

python -m experiments.figures.demo_filters docs/ready_made.webp
"""

import argparse
from tempfile import TemporaryDirectory

import numpy as np
from PIL import Image

import tempcons
from experiments.figures.demo_animation import GAP_PX, read_tiles
from tempcons.networks.weights import registry
from tempcons.studio.filters.catalogue import READY_MADE

FILTERS = sorted([*READY_MADE, "beard:grey"], key=lambda name: list(READY_MADE).index(name.partition(":")[0]))
ROWS = 4


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("out", help="the file to write")
    out = parser.parse_args().out
    clip = registry.require(["demo-clip"])["demo-clip"]
    tiles = [read_tiles(clip, range(1), "source")]
    for name in FILTERS:
        with TemporaryDirectory() as folder:
            [applied] = tempcons.apply(name, clip, f"output.root={folder}", "clip.num_frames=8")
            if applied.result is None:
                raise SystemExit(applied.error)
            tiles.append(read_tiles(applied.result, range(1), name))
    rows = np.array_split(np.concatenate(tiles), ROWS)
    Image.fromarray(np.vstack([np.hstack(list(row)) for row in rows])[:, :-GAP_PX]).save(out, quality=80)


if __name__ == "__main__":
    main()
