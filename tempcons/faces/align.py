"""Landmarks of one face on every frame, smoothed over time, and its square crops (paper, Section 3.1)."""

import logging
from dataclasses import asdict
from pathlib import Path
from typing import Any

import numpy as np
from safetensors.numpy import load_file, save

from tempcons.cache import hash_file, make_key
from tempcons.context import Context
from tempcons.errors import InputError, id_ranges
from tempcons.faces.choice import find_faces, find_person, find_scenes
from tempcons.faces.crop import centre_and_axis, corners, crop_face, outside_share, side_px
from tempcons.faces.people import elsewhere
from tempcons.faces.settings import AlignConfig
from tempcons.faces.steady import steady_quads
from tempcons.faces.track import smooth
from tempcons.frames import Frames, write_frames
from tempcons.results import Aligned, Clip
from tempcons.runtime.progress import track
from tempcons.runtime.threads import in_threads

log = logging.getLogger(__name__)

MAX_OUTSIDE = 0.35  # of the crop's area; beyond, a warning
MIN_FRAMES = 2
SMALL_PX = 64  # of the source; a smaller crop is edited with a warning


def align(clip: Clip, config: AlignConfig, context: Context) -> Aligned:
    """Find, follow and crop the face.

    Raises:
        InputError: no face at all, or missing faces with ``on_missing="error"``.
        ConfigError: an unknown face.
    """
    size = context.family.size
    points = Path(config.landmarks_path) if config.landmarks_path else None
    if points and not points.is_file():
        raise InputError("align", f"no such file: {points}", "check align.landmarks_path")
    depends = {"clip": clip.key, "size": size, **asdict(config)}
    depends["landmarks_path"] = hash_file(points) if points else None

    def make(folder: Path) -> dict[str, Any]:
        others = np.zeros(len(clip.frames), bool)
        faces = [[] for _ in others] if points else find_faces(clip, config, context)
        scenes = find_scenes(clip, faces, config, context.family)
        if points:
            landmarks = _read_landmarks(points, clip)
        else:
            chosen = find_person(clip, faces, config, scenes, context.family)
            landmarks, others = np.full((len(faces), 5, 2), np.nan), elsewhere(chosen, faces, scenes)
            landmarks[list(chosen)] = [face.points for face in chosen.values()]
        found = ~np.isnan(landmarks).any((1, 2))
        if others.any():
            ids = id_ranges(clip.frame_ids[others].tolist())
            log.warning("align: frames %s show others, or the chosen face behind somebody; they stay as they are", ids)
        _check_missing(clip.frame_ids[~others], found[~others], config.on_missing)
        positions = np.flatnonzero(found if config.on_missing == "keep_original" else ~others)
        if len(positions) < min(MIN_FRAMES, len(found)):  # a photo has one
            finding = f"only {len(positions)} of {len(found)} frames shows the face"
            raise InputError("align", finding, f"consistency over time needs {MIN_FRAMES} or more")
        cuts = np.searchsorted(positions, [scene.start for scene in scenes[1:]])
        parts = [part for part in np.split(positions, cuts) if len(part)]
        followed = [_follow(clip, landmarks, part, config) for part in parts]
        tracked = {name: np.concatenate([arrays[name] for arrays in followed]) for name in followed[0]}
        _check_size(tracked, clip.frames.size, size)
        if config.steady_s:
            pairs = zip(parts, followed, strict=True)
            tracked["quads"] = np.concatenate([steady_quads(clip, *pair, config.steady_s) for pair in pairs])
        (folder / "track.safetensors").write_bytes(save(tracked))  # save_file lets nobody but the owner read it
        places = zip(clip.frames.only(positions).stream(), tracked["quads"], strict=True)
        crops = in_threads(lambda place: crop_face(place[0], place[1], size, fade=True)[None], places)
        shape = len(positions), size, size
        write_frames(folder / "frames.npy", shape, track(crops, "cropping the face", len(positions)))
        # The same person is known again, however he was named.
        hashes = [hash_file(folder / "track.safetensors"), Frames.open(folder / "frames.npy").digest]
        made = {"cuts": clip.frame_ids[[scene.start for scene in scenes[1:]]].tolist()}
        return {**made, "key": make_key("aligned", {"files": hashes, **made})}

    folder = context.cache.get("align", depends, make)
    tracked, info = load_file(folder / "track.safetensors"), context.cache.info(folder)
    return Aligned(frames=Frames.open(folder / "frames.npy"), cuts=tuple(info["cuts"]), key=info["key"], **tracked)


def _read_landmarks(path: Path, clip: Clip) -> np.ndarray:
    """Landmarks from a file, one row for each frame of the clip or of the source."""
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
            found = f"{path} has {len(rows)} rows, the clip {len(clip.frame_ids)} frames up to id {last}"
            raise InputError("align", found, "give one row for each frame of the clip, or of the whole source")
        rows = rows[clip.frame_ids]
    rows[~np.isfinite(rows)] = np.nan
    if np.isnan(rows).any((1, 2)).all():
        raise InputError("align", f"{path} has no face in any frame of the clip", "check align.landmarks_path")
    return rows[..., :2]


def _follow(clip: Clip, landmarks: np.ndarray, scene: np.ndarray, config: AlignConfig) -> dict[str, np.ndarray]:
    """The arrays of :class:`Aligned` for a scene's positions in the clip, smooth, from the clip's landmarks (T, K, 2).

    Missing ones are filled in by linear interpolation over time, the nearest at the scene's ends.
    """
    points, times, ids = landmarks[scene], clip.timestamps_s[scene], clip.frame_ids[scene]
    found = ~np.isnan(points).any((1, 2))
    if not found.any():
        remedy = "set align.on_missing=keep_original, or trim with clip.start and clip.num_frames"
        raise InputError("align", f"no face in the whole scene of frames {id_ranges(ids.tolist())}", remedy)
    columns = [np.interp(times, times[found], column[found]) for column in points.reshape(len(points), -1).T]
    filled = np.stack(columns, axis=1).reshape(points.shape)
    rough = filled, *centre_and_axis(filled)
    smoothed, centre, axis = (smooth(values, times, config.smoothing_s) for values in rough)
    return {"frame_ids": ids, "landmarks": smoothed, "quads": corners(centre, axis), "found": found}


def _check_missing(frame_ids: np.ndarray, found: np.ndarray, policy: str) -> None:
    """Name the frames without a face, and stop if that's the policy."""
    missing = id_ranges(frame_ids[~found].tolist())
    if not missing:
        return
    if policy == "error":
        remedy = "set align.on_missing=interpolate or keep_original, or trim with clip.start and clip.num_frames"
        count = f"{int((~found).sum())} of {len(found)}"
        raise InputError("align", f"no face in frames {missing} ({count})", remedy)
    log.warning("align: no face in frames %s; align.on_missing=%s", missing, policy)


def _check_size(tracked: dict[str, np.ndarray], frame: tuple[int, int], size: int) -> None:
    sides, outside = side_px(tracked["quads"]), outside_share(tracked["quads"], frame)
    lost = tracked["frame_ids"][~((sides > 1) & (outside < 1))].tolist()
    if lost:
        found = f"the landmarks in frames {id_ranges(lost)} are no face in the image"
        raise InputError("align", found, "they are pixels of the source, x first")
    smallest = sides.min()
    if smallest < SMALL_PX:
        message = "align: the face is small: its crop is %.0f px wide, enlarged %.1f times to %d px"
        log.warning(message, smallest, size / smallest, size)
    leaving = tracked["frame_ids"][outside > MAX_OUTSIDE].tolist()
    if leaving:
        log.warning("align: the face leaves the image in frames %s", id_ranges(leaving))
