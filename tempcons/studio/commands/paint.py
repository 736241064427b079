"""``tempcons paint``: propagate paint from one frame to the whole video."""

import os
import shlex
from collections.abc import Sequence
from pathlib import Path

from tempcons.base.runtime.allocator import keep_freed_memory
from tempcons.commands import log_to_terminal, new_parser
from tempcons.errors import ConfigError
from tempcons.studio.commands.apply import clip_path, parse_arguments
from tempcons.studio.keyframes.canvas import frame_id_in
from tempcons.studio.keyframes.run import paint
from tempcons.studio.keyframes.settings import EXPECTED, PAINT_COMMAND_SETTINGS, parse_paint_settings

DESCRIPTION = """Propagate the edit of one frame to the whole video: make-up, a tattoo, a hat, a haircut, a shirt,
or the style of the whole frame.

tempcons paint talk.mp4 painted.png
tempcons paint talk.mp4 left.png right.png
tempcons paint talk.mp4 folder_of_keyframes
tempcons paint talk.mp4 new_background.png restyled=true
tempcons paint talk.mp4 transparent_layer.png frame=120

tempcons frame writes a frame to paint on. The video and its filter go to outputs/painted.
All networks that this uses allow commercial use."""


def main(arguments: Sequence[str]) -> None:
    """Write the video and the filter.

    Raises:
        TempconsError: an invalid clip, picture or setting.
    """
    tables = {"settings": {name: EXPECTED[name] for name in PAINT_COMMAND_SETTINGS}}
    files, settings = parse_arguments(new_parser("paint", DESCRIPTION), arguments, "CLIP PICTURE...", tables)
    if len(files) < 2:
        raise ConfigError(
            "paint", "a clip and a painted picture are needed", "tempcons frame CLIP writes one to paint on"
        )
    log_to_terminal()
    keep_freed_memory()
    clip = clip_path(files[0])
    pictures = [Path(os.path.expanduser(text)) for text in files[1:]]
    painted = paint(clip, pictures, parse_paint_settings(settings, PAINT_COMMAND_SETTINGS))
    for path in filter(None, (painted.result, painted.layer)):
        print(f"result: {path}")
    print(f"filter: {painted.filter}")
    if painted.next_frame:
        ids = ",".join(map(str, [*painted.frame_ids, frame_id_in(painted.next_frame)]))
        others = [setting for setting in settings if not setting.startswith("frame=")]
        command = ["tempcons", "paint", *files, str(painted.next_frame), f"frame={ids}", *others]
        print(f"next frame: {painted.next_frame}\ncorrect the edit in it, then: {shlex.join(command)}")
