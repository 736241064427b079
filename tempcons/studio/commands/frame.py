"""``tempcons frame``: write a frame to paint on."""

import shlex
from collections.abc import Sequence

from tempcons.commands import log_to_terminal, new_parser
from tempcons.errors import ConfigError
from tempcons.studio.commands.apply import clip_path, parse_arguments
from tempcons.studio.keyframes.canvas import write_frames
from tempcons.studio.keyframes.settings import EXPECTED, FRAME_SETTINGS, parse_paint_settings

DESCRIPTION = """Write a good frame to paint on: frontal, sharp, unoccluded, with open eyes.

tempcons frame talk.mp4
tempcons frame talk.mp4 poses=true
tempcons frame talk.mp4 frame=4.5s

The frame is saved in outputs/painted. Paint on it in any program, then run tempcons paint."""


def main(arguments: Sequence[str]) -> None:
    """Write the frames, and print the command that comes next.

    Raises:
        TempconsError: an invalid clip or setting.
    """
    tables = {"settings": {name: EXPECTED[name] for name in FRAME_SETTINGS}}
    clips, settings = parse_arguments(new_parser("frame", DESCRIPTION), arguments, "CLIP", tables)
    if len(clips) != 1:
        raise ConfigError("frame", f"{len(clips)} clips are given", "give one: tempcons frame talk.mp4")
    log_to_terminal()
    paths = write_frames(clip_path(clips[0]), parse_paint_settings(settings, FRAME_SETTINGS))
    for path in paths:
        print(f"frame: {path}")
    shared = [setting for setting in settings if not setting.startswith(("frame=", "poses="))]
    print(f"paint on it, then: {shlex.join(['tempcons', 'paint', *clips, *map(str, paths), *shared])}")
