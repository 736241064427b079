"""The align stage: track one face's landmarks, smooth them over time, and crop it (paper, Section 3.1)."""

import itertools
import logging
from dataclasses import replace
from functools import partial
from pathlib import Path

import numpy as np

from tempcons.base.cache import Cache, make_key
from tempcons.base.cache.code_hash import hash_code
from tempcons.base.frames import Frames, StreamedFrames, write_frames
from tempcons.base.runtime.progress import track
from tempcons.errors import InputError, NoFaceError, id_ranges
from tempcons.faces.aligned import Aligned
from tempcons.faces.crop import centre_and_axis, corners, crop_face, outside_fraction, side_px
from tempcons.faces.geometry import Geometry, estimate_geometry
from tempcons.faces.settings import AlignConfig
from tempcons.faces.steady import smooth, steady_quads
from tempcons.faces.template import FIVE_POINTS
from tempcons.faces.tracking.survey import survey_clip
from tempcons.video.clip_frames import Clip
from tempcons.video.cuts import find_cuts

log = logging.getLogger(__name__)

MAX_OUTSIDE_FRACTION = 0.35  # a larger fraction of the crop outside the frame causes a warning
MIN_FRAMES = 2
SMALL_CROP_PX = 64  # a crop with a smaller side, in source pixels, causes a warning


def track_face(
    clip: Clip, config: AlignConfig, size: int, cache: Cache, commercial_use: bool = False, blurs_edge: bool = True
) -> Geometry:
    """Track one face. Its aligned crops of side ``size`` are cut out only when they are read.

    Args:
        blurs_edge: see :func:`~tempcons.faces.crop.crop_face`.

    Raises:
        InputError: the clip has no face, or some frames have none and ``on_missing="error"``.
        ConfigError: the requested face doesn't exist.
    """
    if config.landmarks_path:
        survey = None
        landmarks = _read_landmarks(Path(config.landmarks_path), clip)
        cuts = find_cuts(clip.frames.stream()) if config.scene_cuts else []
    else:
        survey = survey_clip(clip, replace(config, face=0) if config.face == "all" else config, cache, commercial_use)
        landmarks = np.full((len(clip.frames), 5, 2), np.nan)
        cuts = survey.cuts.tolist()
        landmarks[survey.positions] = np.stack([survey.heads.points[:, part, :2].mean(1) for part in FIVE_POINTS], 1)
    detected = ~np.isnan(landmarks).any((1, 2))
    cut_ids = clip.frame_ids[cuts].tolist()
    shows_others = ~detected & (survey.shows_others if survey else False)
    positions = _edited_positions(clip.frame_ids, detected, shows_others, config)
    if cuts:
        log.warning("align: %d scenes, each handled on its own; cuts before frames %s", len(cuts) + 1, cut_ids)
    parts = [part for part in np.split(positions, np.searchsorted(positions, cuts)) if len(part)]
    if len(parts) == len(positions) > 1:
        remedy = "set align.scene_cuts=false if it is one scene, or edit the pictures with tempcons apply"
        raise InputError("align", f"all {len(parts)} scenes last a single frame", remedy)
    scenes = [_track_scene(clip, landmarks, part, config) for part in parts]
    tracked = {name: np.concatenate([arrays[name] for arrays in scenes]) for name in scenes[0]}
    _check_size(tracked, clip.frames.size, size)
    lazy_crops = partial(_lazy_crops, clip.select(positions), cut_ids, size, blurs_edge)
    geometry = estimate_geometry(clip, lazy_crops(tracked), cache, survey)
    if not config.steady_s:
        return geometry
    time_scale = config.steady_s * clip.fps
    quads = tracked["quads"]
    steady = [steady_quads(quads[scene], geometry.points[scene], time_scale) for scene in geometry.aligned.scenes]
    return replace(geometry, aligned=lazy_crops(tracked | {"quads": np.concatenate(steady)}))


def store_crops(aligned: Aligned, cache: Cache) -> Aligned:
    """Return the same crops, read from the cache."""

    def make(folder: Path) -> None:
        crops = track((crop[None] for crop in aligned.frames.stream()), "cropping the face", len(aligned.frames))
        write_frames(folder / "frames.npy", (len(aligned.frames), *aligned.frames.size), crops)

    return replace(aligned, frames=Frames.open(cache.get("align", {"aligned": aligned}, make) / "frames.npy"))


def crops_of(clip: Clip, quads: np.ndarray, size: int, blurs_edge: bool = True) -> Frames:
    """Return a clip's crops at quads (T, 4, 2). They are cut out as they are read."""

    def crop(index: int) -> np.ndarray:
        return crop_face(clip.frames.take(index), quads[index], size, fade=True, blurs_edge=blurs_edge)

    return Frames(StreamedFrames((len(quads), size, size), itertools.count, crop))


def _lazy_crops(clip: Clip, cuts: list[int], size: int, blurs_edge: bool, tracked: dict[str, np.ndarray]) -> Aligned:
    # The key depends on the result alone, so later stages are reused however the person was selected.
    depends = {"clip": clip, "size": size, "cuts": cuts, "edge": blurs_edge, "code": hash_code(crop_face.__module__)}
    key = make_key("aligned", depends | tracked)
    frames = crops_of(clip, tracked["quads"], size, blurs_edge)
    return Aligned(frames=frames, cuts=tuple(cuts), key=key, blurs_edge=blurs_edge, **tracked)


def _edited_positions(
    frame_ids: np.ndarray, detected: np.ndarray, others: np.ndarray, config: AlignConfig
) -> np.ndarray:
    """Return the positions of the frames to edit, given masks (T,) of frames with the face or only other faces."""
    if ids := id_ranges(frame_ids[others].tolist()):
        message = "align: frames %s show other people, or the chosen face behind somebody, and stay as they are"
        if config.face == "auto" and not config.face_box:
            message += "; align.face=largest edits the main face of each scene"
        log.warning(message, ids)
    _check_missing(frame_ids[~others], detected[~others], config.on_missing)
    positions = np.flatnonzero(detected if config.on_missing == "keep_original" else ~others)
    if len(positions) < min(MIN_FRAMES, len(detected)):  # a photo has only one frame
        finding = f"only {len(positions)} of {len(detected)} frames shows the face"
        raise NoFaceError("align", finding, f"the face must be in {MIN_FRAMES} frames or more")
    return positions


def _read_landmarks(path: Path, clip: Clip) -> np.ndarray:
    """Read landmarks from a file that has one row for each frame of the clip or of the source."""
    if not path.is_file():
        raise InputError("align", f"no such file: {path}", "check align.landmarks_path")
    try:
        rows = np.lib.format.open_memmap(path, mode="r").astype(np.float64, casting="same_kind")
    except (ValueError, TypeError, OSError) as error:
        raise InputError("align", f"{path} is not a .npy file of numbers", "save it with numpy.save") from error
    if rows.ndim == 3 and rows.shape[1:] == (3, 68):
        rows = rows.swapaxes(1, 2)
    if rows.ndim != 3 or rows.shape[1:] not in ((5, 2), (68, 2), (68, 3)):
        raise InputError("align", f"{path} holds {rows.shape}", "(T, 68, 2) or (T, 5, 2) is needed")
    if len(rows) != len(clip.frame_ids):
        last = int(clip.frame_ids[-1])
        if len(rows) <= last:
            finding = f"{path} has {len(rows)} rows, the clip {len(clip.frame_ids)} frames up to id {last}"
            raise InputError("align", finding, "give one row for each frame of the clip, or of the whole source")
        rows = rows[clip.frame_ids]
    rows[~np.isfinite(rows)] = np.nan
    if np.isnan(rows).any((1, 2)).all():
        raise InputError("align", f"{path} has no face in any frame of the clip", "check align.landmarks_path")
    return rows[..., :2]


def _track_scene(clip: Clip, landmarks: np.ndarray, scene: np.ndarray, config: AlignConfig) -> dict[str, np.ndarray]:
    """Smooth the landmarks (T, K, 2) of one scene, and return its arrays of :class:`Aligned`.

    ``scene`` holds the scene's positions in the clip. Missing landmarks are interpolated linearly over time; at the
    scene's ends the nearest ones are repeated.
    """
    points = landmarks[scene]
    times = clip.timestamps_s[scene]
    ids = clip.frame_ids[scene]
    detected = ~np.isnan(points).any((1, 2))
    if not detected.any():
        remedy = "set align.on_missing=keep_original, or trim with clip.start and clip.num_frames"
        raise NoFaceError("align", f"no face in the whole scene of frames {id_ranges(ids.tolist())}", remedy)
    columns = [np.interp(times, times[detected], column[detected]) for column in points.reshape(len(points), -1).T]
    filled = np.stack(columns, axis=1).reshape(points.shape)
    unsmoothed = filled, *centre_and_axis(filled)
    smoothed, centre, axis = (smooth(values, times, config.smoothing_s) for values in unsmoothed)
    return {"frame_ids": ids, "landmarks": smoothed, "quads": corners(centre, axis), "found": detected}


def _check_missing(frame_ids: np.ndarray, detected: np.ndarray, policy: str) -> None:
    """Report the frames without a face: raise InputError if ``policy`` is "error", else log a warning."""
    missing = id_ranges(frame_ids[~detected].tolist())
    if not missing:
        return
    if policy == "error":
        remedy = "set align.on_missing=interpolate or keep_original, or trim with clip.start and clip.num_frames"
        count = f"{int((~detected).sum())} of {len(detected)}"
        raise NoFaceError("align", f"no face in frames {missing} ({count})", remedy)
    log.warning("align: no face in frames %s; align.on_missing=%s", missing, policy)


def _check_size(tracked: dict[str, np.ndarray], frame_size: tuple[int, int], size: int) -> None:
    """Raise InputError if a crop is degenerate or outside the frame; warn if it is small or partly outside."""
    sides = side_px(tracked["quads"])
    outside = outside_fraction(tracked["quads"], frame_size)
    invalid = tracked["frame_ids"][~((sides > 1) & (outside < 1))].tolist()
    if invalid:
        finding = f"the landmarks in frames {id_ranges(invalid)} don't describe a face inside the image"
        raise InputError("align", finding, "give them in pixels of the source, x first")
    smallest = sides.min()
    if smallest < SMALL_CROP_PX:
        message = "align: the face is small: its crop is %.0f px wide, enlarged %.1f times to %d px"
        log.warning(message, smallest, size / smallest, size)
    out_of_frame = tracked["frame_ids"][outside > MAX_OUTSIDE_FRACTION].tolist()
    if out_of_frame:
        log.warning("align: the face leaves the image in frames %s", id_ranges(out_of_frame))
