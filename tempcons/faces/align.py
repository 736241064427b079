"""The align stage: track one face's landmarks, smooth them over time, and crop it (paper, Section 3.1)."""

import logging
from dataclasses import asdict
from pathlib import Path
from typing import Any

import numpy as np
from safetensors.numpy import load_file, save

from tempcons.cache import hash_file, make_key
from tempcons.context import Context
from tempcons.errors import InputError, NoFaceError, id_ranges
from tempcons.faces.choice import find_faces, find_person, find_scenes
from tempcons.faces.crop import centre_and_axis, corners, crop_face, outside_fraction, side_px
from tempcons.faces.people import frames_showing_others
from tempcons.faces.settings import AlignConfig
from tempcons.faces.steady import steady_quads
from tempcons.faces.track import smooth
from tempcons.frames import Frames, write_frames
from tempcons.results import Aligned, Clip
from tempcons.runtime.progress import track
from tempcons.runtime.threads import in_threads

log = logging.getLogger(__name__)

MAX_OUTSIDE_FRACTION = 0.35  # a larger fraction of the crop outside the frame causes a warning
MIN_FRAMES = 2
SMALL_CROP_PX = 64  # in source pixels; a smaller crop is edited with a warning


def align(clip: Clip, config: AlignConfig, context: Context) -> Aligned:
    """Detect, track and crop the face.

    Raises:
        InputError: the clip has no face, or some frames have none and ``on_missing="error"``.
        ConfigError: the requested face doesn't exist.
    """
    size = context.family.size
    landmarks_path = Path(config.landmarks_path) if config.landmarks_path else None
    if landmarks_path and not landmarks_path.is_file():
        raise InputError("align", f"no such file: {landmarks_path}", "check align.landmarks_path")
    depends = {"clip": clip.key, "size": size, **asdict(config)}
    depends["landmarks_path"] = hash_file(landmarks_path) if landmarks_path else None

    def make(folder: Path) -> dict[str, Any]:
        shows_others = np.zeros(len(clip.frames), bool)
        faces = [[] for _ in shows_others] if landmarks_path else find_faces(clip, config, context)
        scenes = find_scenes(clip, faces, config, context.family)
        if landmarks_path:
            landmarks = _read_landmarks(landmarks_path, clip)
        else:
            chosen = find_person(clip, faces, config, scenes, context.family)
            landmarks, shows_others = np.full((len(faces), 5, 2), np.nan), frames_showing_others(chosen, faces, scenes)
            landmarks[list(chosen)] = [face.points for face in chosen.values()]
        detected = ~np.isnan(landmarks).any((1, 2))
        if shows_others.any():
            ids = id_ranges(clip.frame_ids[shows_others].tolist())
            log.warning("align: frames %s show others, or the chosen face behind somebody; they stay as they are", ids)
        _check_missing(clip.frame_ids[~shows_others], detected[~shows_others], config.on_missing)
        positions = np.flatnonzero(detected if config.on_missing == "keep_original" else ~shows_others)
        if len(positions) < min(MIN_FRAMES, len(detected)):  # a photo has one
            finding = f"only {len(positions)} of {len(detected)} frames shows the face"
            raise NoFaceError("align", finding, f"consistency over time needs {MIN_FRAMES} or more")
        cuts = np.searchsorted(positions, [scene.start for scene in scenes[1:]])
        parts = [part for part in np.split(positions, cuts) if len(part)]
        scene_tracks = [_track_scene(clip, landmarks, part, config) for part in parts]
        tracked = {name: np.concatenate([arrays[name] for arrays in scene_tracks]) for name in scene_tracks[0]}
        _check_size(tracked, clip.frames.size, size)
        if config.steady_s:
            pairs = zip(parts, scene_tracks, strict=True)
            tracked["quads"] = np.concatenate([steady_quads(clip, *pair, config.steady_s) for pair in pairs])
        # save_file would make the file readable only by its owner
        (folder / "track.safetensors").write_bytes(save(tracked))
        frames_and_quads = zip(clip.frames.select(positions).stream(), tracked["quads"], strict=True)
        crops = in_threads(lambda pair: crop_face(pair[0], pair[1], size, fade=True)[None], frames_and_quads)
        shape = len(positions), size, size
        write_frames(folder / "frames.npy", shape, track(crops, "cropping the face", len(positions)))
        # The key depends on the result alone, so later stages are reused however the person was selected.
        hashes = [hash_file(folder / "track.safetensors"), Frames.open(folder / "frames.npy").digest]
        scene_info = {"cuts": clip.frame_ids[[scene.start for scene in scenes[1:]]].tolist()}
        return {**scene_info, "key": make_key("aligned", {"files": hashes, **scene_info})}

    folder = context.cache.get("align", depends, make)
    tracked, info = load_file(folder / "track.safetensors"), context.cache.info(folder)
    return Aligned(frames=Frames.open(folder / "frames.npy"), cuts=tuple(info["cuts"]), key=info["key"], **tracked)


def _read_landmarks(path: Path, clip: Clip) -> np.ndarray:
    """Read landmarks from a file that has one row for each frame of the clip or of the source."""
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
    points, times, ids = landmarks[scene], clip.timestamps_s[scene], clip.frame_ids[scene]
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
    sides, outside = side_px(tracked["quads"]), outside_fraction(tracked["quads"], frame_size)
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
