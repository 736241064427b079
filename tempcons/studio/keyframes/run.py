"""``tempcons paint``: turn a clip and edited pictures into a filter and the filtered video."""

import logging
from collections.abc import Sequence
from dataclasses import dataclass, replace
from itertools import islice
from pathlib import Path

from filelock import FileLock

from tempcons.base.runtime.streams import opencv_in_one_thread
from tempcons.errors import ConfigError, InputError, first_few
from tempcons.studio.filters.apply import apply_filters
from tempcons.studio.filters.file import SUFFIX, save_filter
from tempcons.studio.filters.folders import numbered_names
from tempcons.studio.filters.people import PersonFilter
from tempcons.studio.filters.people_renderer import PeopleRenderer
from tempcons.studio.keyframes.canvas import write_frame
from tempcons.studio.keyframes.filters import NAME, Baked, bake_pictures
from tempcons.studio.keyframes.footage import Footage
from tempcons.studio.keyframes.settings import FOLDER, PaintSettings
from tempcons.video.buffer import RgbBuffer
from tempcons.video.images import image_paths
from tempcons.video.output import Targets

log = logging.getLogger(__name__)

MAX_PICTURES = 12


@dataclass(frozen=True)
class Painted:
    """The results of ``tempcons paint``."""

    result: Path  # the video, or photo
    filter: Path  # the filter file, for ``tempcons apply``
    layer: Path | None  # the edit as a separate layer, with ``render.layer``
    frame_ids: tuple[int, ...]  # the frame of each picture
    left_out: tuple[str, ...]  # locations of paint that is in neither video nor filter
    clip_only: tuple[str, ...] = ()  # locations of edits that are in the video, but not in the filter
    poorly_covered: tuple[tuple[int, int], ...] = ()  # first and last frame id of stretches that need a keyframe
    next_frame: Path | None = None  # the best frame for a further keyframe, with the edit so far
    is_restyled: bool = False  # whether the pictures were taken as a whole


def paint(source: Path, paths: Sequence[Path], settings: PaintSettings) -> Painted:
    """Bake painted pictures of a clip into a filter, and write the filter and the filtered clip; overwrite no file.

    Args:
        paths: pictures, or folders of them.

    Raises:
        TempconsError: a file can't be read or written, or a picture isn't a frame of the clip, shows another face,
            or has no paint on the person.
    """
    paths = [file for path in paths for file in (image_paths(path) if path.is_dir() else [path])]
    if not 1 <= len(paths) <= MAX_PICTURES:
        raise ConfigError("paint", f"{len(paths)} painted pictures", f"give 1 to {MAX_PICTURES}")
    if len(settings.frames) not in (0, len(paths)):
        finding = f"frame lists {len(settings.frames)} frames for {len(paths)} pictures"
        raise ConfigError("paint", finding, "give one for each")
    footage = Footage.open(source, settings.apply)
    with opencv_in_one_thread():  # the flow would otherwise depend on the number of cores
        baked = bake_pictures(footage, paths, settings)
    footage = replace(footage, settings=replace(footage.settings, person=baked.person))
    files = _write_results(baked, footage)
    spans = tuple(baked.coverage.poor_spans())
    results = files["full"], files["filter"], files.get("layer")
    next_frame = _write_next_frame(baked, footage)
    is_restyled = not baked.filter.needs_face
    return Painted(*results, baked.frame_ids, baked.left_out, baked.clip_only, spans, next_frame, is_restyled)


def _write_next_frame(baked: Baked, footage: Footage) -> Path | None:
    """If the keyframes don't cover the clip, say where, and write the frame to edit next."""
    if not (spans := baked.coverage.poor_spans()) or (frame_id := baked.coverage.next_frame_id) is None:
        return None
    times = (footage.clip.timestamps_s[list(map(footage.position_of, span))] for span in spans)
    listed = first_few([f"{start:.1f}s to {end:.1f}s" for start, end in times])
    log.warning("paint: the keyframes don't cover %s, where the person looks too different, or more is in view", listed)
    position = footage.position_of(frame_id)
    tracker = footage.tracker(each_scene=False)
    _, heads = next(islice(tracker(footage.frames()), position, None))
    frame = RgbBuffer(footage.clip.frames.take(position))
    PeopleRenderer(baked.for_clip, baked.by_person).render(frame_id, frame, heads, tracker.people)
    return write_frame(footage, position, frame.pixels)


def _write_results(baked: Baked, footage: Footage) -> dict[str, Path]:
    """Write the filter and the video under the first unused stem, and return the files by name."""
    folder = footage.settings.root / FOLDER
    name = f"{footage.stem}_{NAME}"
    try:
        folder.mkdir(parents=True, exist_ok=True)
        with FileLock(folder / f".{name}.lock"):  # concurrent runs may share a folder
            taken = {path.stem.removesuffix("_layer") for path in folder.iterdir()}
            stem = next(stem for stem in numbered_names(name) if stem not in taken)
            path = save_filter(folder / f"{stem}{SUFFIX}", baked.filter)
    except OSError as error:
        raise InputError("paint", f"can't write to {folder} ({error.strerror})", "set output.root") from error
    source = footage.clip.source
    try:
        targets = Targets(folder, stem, f"{stem}_layer", source.name)
        painted = PersonFilter(baked.for_clip, by_person=baked.by_person)
        files = apply_filters([painted], source, targets, footage.settings)
    except BaseException:
        path.unlink()
        raise
    return files | {"filter": path}
