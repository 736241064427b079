"""The time range of a clip in which an edit is visible, and times as users write them."""

from collections.abc import Mapping
from dataclasses import dataclass, replace
from typing import Any

import numpy as np

from tempcons.errors import ConfigError, check_number

FADE_S = 0.5
ROUNDED_S = 1e-3  # video files round their timestamps by this much


@dataclass(frozen=True)
class Span:
    """The time range in which an edit is visible, in seconds of the source video, with a fade at both ends."""

    start_s: float | None = None  # None: from the first frame
    end_s: float | None = None  # None: to the last
    fade_s: float = FADE_S  # duration of the fade-in after ``start_s``, and of the fade-out before ``end_s``

    def __post_init__(self) -> None:
        for name, value in {"from": self.start_s, "to": self.end_s, "fade": self.fade_s}.items():
            check_number(f"edit.{name}", value, 0)
        if self.start_s is not None and self.end_s is not None and self.end_s <= self.start_s:
            finding = f"edit.from = {self.start_s:g} s, edit.to = {self.end_s:g} s"
            raise ConfigError("config", finding, "the edit must end after it begins")

    def weights(self, times_s: np.ndarray) -> np.ndarray:
        """Return the edit's weight (T,) float32 in [0, 1] at times (T,) in seconds."""
        elapsed, remaining = self._distances(times_s)
        ramp = np.minimum(elapsed, remaining) / self.fade_s if self.fade_s else np.inf
        is_inside = (elapsed >= -ROUNDED_S) & (remaining > ROUNDED_S)
        return np.where(is_inside, np.clip(ramp, 0, 1), 0).astype(np.float32)

    def within(self, times_s: np.ndarray) -> Span:
        """Shorten the fade as far as is needed for the edit to show fully in one of the frames at times (T,)."""
        longest_s = float(np.minimum(*self._distances(times_s)).max())
        return replace(self, fade_s=min(self.fade_s, longest_s if longest_s > ROUNDED_S else 0.0))

    def _distances(self, times_s: np.ndarray) -> tuple[np.ndarray, np.ndarray]:
        """Return the seconds (T,) since the start, and those until the end."""
        elapsed = times_s - (-np.inf if self.start_s is None else self.start_s)
        remaining = (np.inf if self.end_s is None else self.end_s) - times_s
        return elapsed, remaining

    def check(self, times_s: np.ndarray) -> None:
        """Raise ConfigError if the edit is visible in none of a clip's frames, given their times (T,)."""
        if not self.weights(times_s).any():
            finding = f"no frame between edit.from and edit.to: the clip has {times_s[0]:.2f} s to {times_s[-1]:.2f} s"
            raise ConfigError("edit", finding, "choose times within the clip")

    @classmethod
    def parse(cls, values: Mapping[str, Any]) -> Span:
        """Parse ``edit.from``, ``edit.to`` and ``edit.fade``. Missing values get their defaults.

        Raises:
            ConfigError: a value is not a valid time, or the edit doesn't end after it begins.
        """
        start = parse_seconds("edit.from", values.get("from"))
        end = parse_seconds("edit.to", values.get("to"))
        fade = parse_seconds("edit.fade", values.get("fade"))
        return cls(start, end, FADE_S if fade is None else fade)


def parse_seconds(name: str, value: Any) -> float | None:
    """Parse a setting such as 2, 2.5, "2s", "1:05" or "1:02:03" as seconds; raise ConfigError for anything else."""
    if value is None:
        return None
    *larger, seconds = str(value).removesuffix("s").rsplit(":", 2)
    try:
        return sum(60**power * int(part or 0) for power, part in enumerate(reversed(larger), 1)) + float(seconds)
    except ValueError as error:
        raise ConfigError("config", f"{name} = {value}", "give a time such as 2s, 0.5s, 1:05 or 1:02:03") from error
