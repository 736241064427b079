"""Messages for users of the page, who know no settings.

The package words its errors and warnings for the command line, as "finding; remedy; other remedy". The page chooses
its own text by an error's type, or else leaves out the remedies that need the command line.
"""

import os
import re
from pathlib import Path

from tempcons import errors
from tempcons.studio.prompts.editor import UnreadableTextError
from tempcons.video.images import IMAGE_SUFFIXES, VIDEO_SUFFIXES

MESSAGES: dict[type[errors.TempconsError], str] = {
    errors.UnreadableFileError: "{name} can't be opened: it is damaged, incomplete, or not a video or a photo.",
    errors.NoVideoTrackError: "{name} has sound, but no picture.",
    errors.TooFewFramesError: "This part of {name} is too short. Keep two frames or more.",
    errors.DiskFullError: "The disk is too full for {name}. Free some space, or trim the video.",
    errors.NoFaceError: "No face was found in {name}. It must be seen from the front, and not too small.",
    errors.FaceChoiceError: "This face gets lost in {name}. Trim the video to a part in which it stays in sight.",
    errors.AmbiguousFaceError: "{name} shows several people. Choose whose face to edit.",
    errors.WeightsError: "A network that this needs can't be downloaded or read. Check the connection and the disk.",
    UnreadableTextError: "This text can't be read. Write it in English words, without emoji.",
}
UNUSABLE_FILTER = "{name} is damaged, or not a filter or a style that this version of the program can use."

SUFFIXES = "|".join(map(re.escape, sorted({*IMAGE_SUFFIXES, *VIDEO_SUFFIXES})))
NO_FILE_NAME = rf"(?!\S*(?i:{SUFFIXES})\b)"  # clip.mp4 is no setting
SECTIONS = r"align|clip|edit|family|inversion|output|phase\d|render|stitch|trainer"
SETTING = re.compile(rf"\b(?:{SECTIONS})\.{NO_FILE_NAME}(?P<key>[a-z][\w.]*)(?P<colon>: )?")
COMMAND = re.compile(r"\btempcons (apply|frame|paint|weights)\b|\bffmpeg -|\bNAME:|\bTEMPCONS_")
ASSIGNMENT = re.compile(r"\w=\S")
QUOTED = r"""(?<!\w)(?P<quote>['"]).*?(?P=quote)(?!\w)"""  # the user's own text
QUOTED_OR_SETTING = re.compile(f"{QUOTED}|{SETTING.pattern}")
ASIDE = re.compile(r" \([^()]*\)")
BETWEEN_CLAUSES = re.compile(r"(; |, or |\. )")


def describe_error(error: errors.TempconsError, source: Path | None = None, *others: Path) -> str:
    """Return the page's message for an error about the file ``source``.

    Errors without a text in ``MESSAGES`` lose their stage, and the temporary folders of ``source`` and of ``others``.
    """
    for kind, message in MESSAGES.items():
        if isinstance(error, kind):
            return message.format(name=source.name if source else "this file")
    text = error.what
    remedies = f"; {error.hint}" if error.hint else ""
    if error.stage != "page":
        text = QUOTED_OR_SETTING.sub(_in_plain_words, text)
        remedies = _usable_remedies(remedies)
    text += remedies
    for path in filter(None, (source, *others)):
        text = text.replace(f"{path.parent}{os.sep}", "")
    return text


def describe_warning(text: str) -> str:
    """Return a logged warning as one line without its stage; empty if it is only about the command line."""
    text = " ".join(text.split())
    text = re.sub(r"^\w+: ", "", text)
    text = ASIDE.sub(lambda aside: "" if _needs_command_line(aside[0]) else aside[0], text)
    finding = BETWEEN_CLAUSES.split(text)[0]
    if SETTING.search(finding) or COMMAND.search(finding):
        return ""
    return f"{finding}{_usable_remedies(text.removeprefix(finding))}."


def _in_plain_words(match: re.Match[str]) -> str:
    """Turn "edit.strength = 9" into "strength = 9", and "edit.stack: no edit" into "no edit"."""
    if match["quote"]:
        return match[0]
    return "" if match["colon"] else match["key"].replace("_", " ")


def _usable_remedies(text: str) -> str:
    """Keep the clauses that can be followed on the page. Each clause begins with its separator, as in "; try again"."""
    _, *pieces = BETWEEN_CLAUSES.split(text)
    remedies = ""
    follows_gap = False
    for separator, clause in zip(pieces[::2], pieces[1::2], strict=True):
        is_left_out = _needs_command_line(clause)
        if not is_left_out:
            remedies += f"; {clause}" if follows_gap else separator + clause
        follows_gap = is_left_out
    return remedies


def _needs_command_line(clause: str) -> bool:
    return any(pattern.search(clause) for pattern in (SETTING, ASSIGNMENT, COMMAND))
