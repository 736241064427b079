"""Where the scripts find the checkout and the clips."""

from pathlib import Path

from tempcons.errors import InputError
from tempcons.video.images import VIDEO_SUFFIXES

ROOT = Path(__file__).parents[1]


def find_clip(clips: Path, name: str) -> Path:
    """Return the file with this stem, at any depth in a folder, and videos first; raise InputError if there is none."""
    named = (path for path in sorted(clips.rglob("*")) if path.stem == name and path.is_file())
    path = max(named, key=lambda path: path.suffix.lower() in VIDEO_SUFFIXES, default=None)
    if path is None:
        remedy = "get it as experiments/README.md says, or give benchmarks.quality your own list with --pairs"
        raise InputError("clips", f"no clip {name} in {clips}", remedy)
    return path.absolute()
