"""Errors that users can fix, and argument checks."""

import difflib
import math
from collections.abc import Iterable, Sequence
from itertools import groupby
from typing import TYPE_CHECKING

if TYPE_CHECKING:  # the command line's checks come before the seconds that importing torch takes
    from torch import Tensor

WATCH_RECONSTRUCTION = "to watch the reconstruction, set edit.strength=0 phase=direct"


class TempconsError(Exception):
    """An error that the user can fix: it names the stage, the problem, and the remedy.

    ``train.py`` and the command-line tools print it as one message and exit with code 1.

    Example:
        >>> import tempcons
        >>> try:
        ...     tempcons.steady()
        ... except tempcons.TempconsError as error:
        ...     print(error.stage, error.what, error.hint, sep=" | ")
        steady | no video given | give the original and the edit, or only the edit
    """

    def __init__(self, stage: str, what: str, hint: str = "") -> None:
        self.stage = stage
        self.what = what
        self.hint = hint
        super().__init__(f"{stage}: {what}" + (f"; {hint}" if hint else ""))

    def __reduce__(self) -> tuple:
        return type(self), (self.stage, self.what, self.hint)


class InputError(TempconsError):
    """A clip, folder or image that can't be used."""


class ConfigError(TempconsError):
    """Settings that are invalid or conflict with each other."""


class UnreadableFileError(InputError):
    """A file that is empty, damaged, truncated, or neither a video nor an image."""


class NoVideoTrackError(InputError):
    """A media file without a picture."""


class TooFewFramesError(InputError):
    """A folder of frames, or the selected part of a video, with fewer than two frames."""


class DiskFullError(InputError):
    """Too little free space for the cache or the results."""


class NoFaceError(InputError):
    """A clip in which no face is found, or in too few frames."""


class FaceChoiceError(ConfigError):
    """A chosen face that the clip doesn't show."""


class AmbiguousFaceError(ConfigError):
    """Several equally prominent faces, of which none was chosen."""


class WeightsError(TempconsError):
    """Network weights that are missing, damaged or of another shape."""


class MissingWeightsError(WeightsError):
    """Published weights that haven't been downloaded."""

    names: Sequence[str] = ()  # in the registry


class NotCachedError(Exception):
    """A dry run reached a stage that isn't in the cache."""


def first_cause(error: BaseException) -> BaseException:
    """Return the error that started it all, if the cleaning up after it has failed too.

    An error that was raised on purpose in place of another one explains that one, and is kept.
    """
    while not (isinstance(error, TempconsError) or error.__suppress_context__ or error.__context__ is None):
        error = error.__context__
    return error


def describe_error(error: BaseException) -> str:
    """Return an error's message. Unless the error is one of ours, it takes one line, and its type comes first."""
    return str(error) if isinstance(error, TempconsError) else " ".join(f"{type(error).__name__}: {error}".split())


def near_names(name: str, known: Iterable[str]) -> str:
    """Return the hint 'did you mean a, b?' for a misspelt name, or the list of all names if none is close."""
    names = sorted(set(known))
    close = difflib.get_close_matches(name, names, n=3, cutoff=0.5)
    return f"did you mean {', '.join(close)}?" if close else f"known: {', '.join(names)}"


def id_ranges(ids: Iterable[int]) -> str:
    """Format ids as ranges: [41, 42, 43, 44, 50] gives '41-44, 50'."""
    runs = [[i for _, i in run] for _, run in groupby(enumerate(ids), lambda pair: pair[1] - pair[0])]
    return ", ".join(f"{run[0]}-{run[-1]}" if len(run) > 1 else str(run[0]) for run in runs)


def first_few(items: Sequence[str], count: int = 5) -> str:
    """Join the first items of a list for a message, and count the others."""
    shown = "; ".join(items[:count])
    return f"{shown}; and {len(items) - count} more" if len(items) > count else shown


def check_number(name: str, value: float | None, low: float = -math.inf, above: bool = False) -> None:
    """Raise ConfigError unless a setting is None, or finite and >= ``low``. ``above`` means > ``low``, for low = 0."""
    if value is None:
        return
    if not math.isfinite(value):
        raise ConfigError("config", f"{name} = {value}", "use a finite number")
    if value < low or (above and value == low):
        raise ConfigError("config", f"{name} = {value}", "it must be positive" if above else f"use {low:g} or more")


def check_shape(tensor: Tensor, shape: Sequence[int | None], name: str) -> None:
    """Raise ValueError unless ``tensor`` has ``shape`` (None matches anything)."""
    pairs = zip(shape, tensor.shape, strict=False)
    if tensor.ndim != len(shape) or any(want not in (None, got) for want, got in pairs):
        expected = "x".join("*" if s is None else str(s) for s in shape)
        raise ValueError(f"{name} must be {expected}, got {'x'.join(map(str, tensor.shape))}")


def check_images(tensor: Tensor, name: str) -> None:
    """Raise ValueError unless ``tensor`` is a (B, 3, H, W) float image batch."""
    check_shape(tensor, (None, 3, None, None), name)
    if not tensor.is_floating_point():
        raise ValueError(f"{name} must be floating point in [-1, 1], got {tensor.dtype}")


def check_range(tensor: Tensor, low: float, high: float, name: str, slack: float = 1e-3) -> None:
    """Raise ValueError if values leave [low, high]; catches images on 0..255 or [0, 1] scales."""
    smallest = tensor.min().item()
    largest = tensor.max().item()
    if not (smallest >= low - slack and largest <= high + slack):
        raise ValueError(f"{name} must lie in [{low}, {high}], got [{smallest:.4g}, {largest:.4g}]")
