"""Error messages for users of the page, who know no settings. They are chosen by the error's type."""

import os
from pathlib import Path

from tempcons import errors

MESSAGES: dict[type[errors.TempconsError], str] = {
    errors.UnreadableFileError: "{name} can't be opened: it is damaged, incomplete, or not a video or a photo.",
    errors.NoVideoTrackError: "{name} has sound, but no picture.",
    errors.TooFewFramesError: "This part of {name} is too short. Keep two frames or more.",
    errors.DiskFullError: "The disk is too full for {name}. Free some space, or trim the video.",
    errors.NoFaceError: "No face was found in {name}. It must be seen from the front, and not too small.",
    errors.FaceChoiceError: "This face gets lost in {name}. Trim the video to a part in which it stays in sight.",
    errors.AmbiguousFaceError: "{name} shows several people. Choose whose face to edit.",
}


def describe_error(error: errors.TempconsError, source: Path | None = None, *others: Path) -> str:
    """Return the page's message for an error about the file ``source``.

    Other errors keep their own finding and remedy, without the stage and the temporary folders of ``source``
    and of ``others``.
    """
    if source is not None and type(error) in MESSAGES:
        return MESSAGES[type(error)].format(name=source.name)
    text = f"{error.what}; {error.hint}" if error.hint else error.what
    for path in filter(None, (source, *others)):
        text = text.replace(f"{path.parent}{os.sep}", "")
    return text
