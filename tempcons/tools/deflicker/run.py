"""Deflicker a video that any tool has edited; write the result and a report that compares it with its inputs."""

import logging
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path

import numpy as np

from tempcons.base.runtime.folder_claim import claim_folder
from tempcons.base.runtime.latest import point_latest
from tempcons.base.runtime.new_files import all_or_nothing, check_folder
from tempcons.base.runtime.progress import track
from tempcons.base.runtime.run_files import STEADY, SUMMARY
from tempcons.run.metrics.table import print_table
from tempcons.tools.deflicker.report import COLUMNS, TITLES, errors_of_all_neighbours, write_report
from tempcons.tools.deflicker.settings import SteadySettings
from tempcons.tools.deflicker.steps import DeflickerResult, remove_flicker, with_alpha
from tempcons.video.clip import ClipConfig, find_source
from tempcons.video.depth import edit_layers, restore_depth
from tempcons.video.labels import with_label
from tempcons.video.output import RenderConfig, choose_format
from tempcons.video.source_checks import refuse_arrays
from tempcons.video.transparency import remove_grey
from tempcons.video.write import write_video

log = logging.getLogger(__name__)

TOLERANCE = 1.05  # a result whose warping error is within this factor of the edit's counts as equally steady


def run(edited: str, original: str | None, folder: Path, settings: SteadySettings) -> tuple[Path, dict[str, float]]:
    """Write the steady video and its report into a folder, in place of an earlier run; return the video and metrics.

    If the solved frames are less steady than the edit's, the video has the edit's.

    Raises:
        TempconsError: something the user can fix.
        KeyboardInterrupt: the run was stopped; the same call resumes it.
    """
    inputs = list(filter(None, (original, edited)))
    for path in inputs:
        refuse_arrays(path)
        find_source(ClipConfig(path))
    for output in (folder.parent, settings.cache):
        check_folder(output)
    with claim_folder(folder, [Path(path).expanduser() for path in inputs]) as claim:
        claim.reserve(*STEADY, *SUMMARY, *(["layer.mov"] if settings.render.layer else []))
        result = remove_flicker(edited, original, settings)
        manifest = {"edited": edited, "original": original, "strength": settings.strength}
        with all_or_nothing(claim.staging):
            metrics = write_report(claim.staging, result, manifest)
            sampled = metrics["edited"]["e_guided_1"], metrics["steady"]["e_guided_1"]
            if _is_worse(*sampled) and _is_worse(*errors_of_all_neighbours(result)):
                log.warning("steady: the frames stay as they are, because the solved ones are less steady")
                result = replace(result, frames=with_alpha(result.edit))
                metrics = write_report(claim.staging, result, manifest | {"strength": 0.0})
            video = folder / _write_videos(claim.staging, result, settings.render).name
    point_latest(folder, settings.root)
    print_table("full frames", {TITLES[name]: row for name, row in metrics.items()}, COLUMNS, TITLES["edited"])
    return video, {name: value for name, value in metrics["steady"].items() if value is not None}


def _is_worse(before: float | None, after: float | None) -> bool:
    return before is not None and after is not None and after > TOLERANCE * before


def _write_videos(folder: Path, result: DeflickerResult, render: RenderConfig) -> Path:
    """Write the result with the edit's bit depth and transparency, and its layer if that is asked for."""
    edit = result.edit
    settings = replace(result.settings, lossless=render.lossless, crf=render.crf)
    suffix, deep = choose_format(edit, render)

    def colours(task: str) -> Iterator[np.ndarray]:
        frames = iter(track(result.stream(), task, len(edit.frames)))
        return with_label(frames) if render.label else frames

    data_map = result.data_map
    solved = colours("writing the video")
    if data_map:
        frames = data_map.restored(solved, deep)
    else:
        frames = restore_depth(solved, edit, deep, alpha=False, colour=settings.colour)
    if edit.has_alpha:
        frames = (remove_grey(frame, result.frames[position][..., 3]) for position, frame in enumerate(frames))
    video = write_video(folder / f"steady.{suffix}", frames, settings)
    if render.layer:
        before = edit
        after = colours("writing the layer")
        if data_map:
            before = data_map.clip
            after = data_map.restored(after, deep=False)
        layers = edit_layers(after, before, settings.colour)
        write_video(folder / "layer.mov", layers, replace(settings, lossless=False, source=None))
    return video
