"""The studio's commands as Python functions: ``tempcons.apply("beard", "talk.mp4")``."""

from collections.abc import Sequence
from pathlib import Path

from tempcons.base.runtime.process_state import preserve_environment
from tempcons.studio.filters.batch import Applied, apply_to_all
from tempcons.studio.filters.people import find_filters
from tempcons.studio.filters.settings import parse_settings
from tempcons.studio.keyframes.canvas import write_frames
from tempcons.studio.keyframes.run import Painted, paint as paint_clip
from tempcons.studio.keyframes.settings import FRAME_SETTINGS, PAINT_COMMAND_SETTINGS, parse_paint_settings


@preserve_environment()
def apply(
    filters: str | Path | Sequence[str | Path], clips: str | Path | Sequence[str | Path], *settings: str
) -> list[Applied]:
    """Apply filters to videos and photos, as ``tempcons apply FILTER... CLIP...`` does.

    Args:
        filters: names of ready-made filters, such as "beard", or filter files. "beard@320x180" is for the face at
            that pixel.
        clips: videos, photos, and folders of them.
        settings: as on the command line: "strength=1.3", "from=2s", "align.face=all", "output.root=FOLDER".

    Returns:
        The outcome for each file: its ``result``, or its ``error``. A file that fails doesn't stop the others.

    Raises:
        TempconsError: an invalid filter or setting.

    Example:
        >>> import tempcons
        >>> [outcome] = tempcons.apply(["older", "glasses"], "talk.mp4", "strength=1.3")  # doctest: +SKIP
        >>> print(outcome.error or outcome.result)  # doctest: +SKIP
    """
    names = [filters] if isinstance(filters, str | Path) else filters
    paths = [clips] if isinstance(clips, str | Path) else clips
    chosen = find_filters(list(map(str, names)))
    return list(apply_to_all(chosen, [Path(path).expanduser() for path in paths], parse_settings(settings)))


@preserve_environment()
def frame(clip: str | Path, *settings: str) -> list[Path]:
    """Write a good frame to paint on, as ``tempcons frame CLIP`` does. Return the image files.

    Args:
        settings: as on the command line: "poses=true", "frame=4.5s", "align.face=1", "output.root=FOLDER".

    Raises:
        TempconsError: invalid input or settings.

    Example:
        >>> import tempcons
        >>> [picture] = tempcons.frame("talk.mp4", "frame=4.5s")  # doctest: +SKIP
    """
    return write_frames(Path(clip).expanduser(), parse_paint_settings(settings, FRAME_SETTINGS))


@preserve_environment()
def paint(clip: str | Path, pictures: str | Path | Sequence[str | Path], *settings: str) -> Painted:
    """Propagate the edit of a frame to the whole clip, as ``tempcons paint CLIP PICTURE...`` does.

    Args:
        pictures: painted or restyled frames, transparent layers with only the paint, or folders of them.
        settings: those of :func:`apply`, "frame=ID" for a layer, and "restyled=true" or "restyled=false".

    Raises:
        TempconsError: invalid input, such as a picture that is not a frame of the clip.

    Example:
        >>> import tempcons
        >>> tempcons.paint("talk.mp4", "frame_with_hat.png")  # doctest: +SKIP
    """
    paths = [Path(path).expanduser() for path in ([pictures] if isinstance(pictures, str | Path) else pictures)]
    return paint_clip(Path(clip).expanduser(), paths, parse_paint_settings(settings, PAINT_COMMAND_SETTINGS))
