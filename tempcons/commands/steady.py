"""``tempcons steady``: take the flicker out of any tool's edit."""

import argparse
import logging
from collections.abc import Sequence

from tempcons import api

STEADY = """Take the flicker out of a video that any tool has edited frame by frame.

tempcons steady original.mp4 edited.mp4    along the motion of the original
tempcons steady edited.mp4                 without an original, along that of the edit itself

Either may be a folder of images. The result has the edit's size, times and sound;
if the edit is a folder, the times and sound of the original.
output.root=FOLDER says where results go, output.cache=FOLDER where finished steps are kept."""


def main(arguments: Sequence[str]) -> None:
    """``tempcons steady``: see :func:`tempcons.api.steady`."""
    form = argparse.RawDescriptionHelpFormatter
    parser = argparse.ArgumentParser("tempcons steady", description=STEADY, formatter_class=form)
    parser.add_argument("videos", nargs="+", metavar="VIDEO", help="the original and the edited one, or that alone")
    given = parser.parse_args(arguments)
    logging.basicConfig(level=logging.INFO, format="%(message)s")
    result = api.steady(*given.videos)
    print(f"video: {result.video}\nreport: {result.report}")
