"""Tells the path of a file from a sentence. The words in a path say nothing about the edit."""

import re

# A path begins as only paths do, or ends with the suffix of a file. A strength may follow it.
PATH = re.compile(
    r"(\.{0,2}[/\\]|~/|[A-Za-z]:[/\\]).*|.*\w\.(npy|npz|pth?|ckpt|pkl|safetensors|png|jpe?g)(:[^:]*)?", re.IGNORECASE
)
STRENGTH = re.compile(r"(.+):([-+]?(?:\d+\.?\d*|\.\d+))")


def is_path(text: str) -> bool:
    """Return whether a text has the form of ``PATH`` or ``PATH:STRENGTH``, whether or not the file exists."""
    return PATH.fullmatch(text) is not None


def split_path(text: str) -> tuple[str, float]:
    """Return the path and the strength in ``PATH`` or ``PATH:STRENGTH``."""
    match = STRENGTH.fullmatch(text)
    return (match[1], float(match[2])) if match else (text, 1.0)
