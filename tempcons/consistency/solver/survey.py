"""A first pass over a scene: which frames the tool missed, broke or held, and which make good reference frames."""

from collections import deque
from dataclasses import dataclass
from itertools import groupby

import cv2
import numpy as np
from scipy.ndimage import rank_filter

from tempcons.base.arrays import fast_blur, luma, resized, size_of
from tempcons.base.frames import evenly_spaced
from tempcons.consistency.solver.pixels import energy, structure
from tempcons.consistency.solver.videos import Videos

# Intensities are from 0 to 255.
INTERVAL, LEEWAY = 8, 2  # the usual number of frames between reference frames, and how far one may be shifted
LIKENESS_WEIGHT = 30.0  # in a frame's score; an invented hand or seam lowers the likeness by a few hundredths
THUMBNAIL = (12, 12)
BLOCK_PX = 9  # the window in which two frames are compared
NOISE = 5.0  # an encoder alone changes a block by less than this
# A data map is grey and smooth apart from its outlines: at most this fraction of its pixels has colour or texture.
# Its structure also has less than this correlation with the source's.
MAP_TEXTURE, MAP_LIKENESS = 0.03, 0.8
MAX_MISSED, MAX_MISSED_AT_END = 12, 3  # frames in a row; a longer pause of the edit is taken as intended
MISSED_RATIO = 0.5  # a frame is missed if the tool changed it by less than this fraction of its neighbours' change
FULL_RATIO = 0.75  # if the neighbours have less than this fraction of the usual change, the edit has faded out
HELD_RATIO = 0.2  # a frame is held if its structure changes by less than this fraction of the source's change
NEIGHBOURS = 4  # frames on either side, whose median a frame is compared with
# A pixel is broken if it is this far from that median, and this many times as far as usual.
BROKEN_DISTANCE, BROKEN_RATIO = 40.0, 5.0
# A frame is broken if the first of these fractions of its pixels is. A fault that lasts OVERLAY_FRAMES may be the box
# of a caption, and needs the second fraction.
BROKEN_AREAS, OVERLAY_FRAMES = (0.1, 0.4), 3


@dataclass(frozen=True)
class SceneSurvey:
    """The findings in one scene. All numbers are positions in the whole video."""

    scene: range
    missed: list[int]  # the tool returned the source's frame
    broken: list[int]  # such as a black frame
    held: dict[int, int]  # for each frame that repeats a drawing, the frame that first showed it
    references: list[int]
    changed: np.ndarray  # (h, w) bool: where any frame of the edit differs from its source; never empty
    is_map: bool  # whether the edit holds data such as depth, and is no picture

    @property
    def good(self) -> list[int]:
        """The frames that are neither missed nor broken."""
        return sorted(set(self.scene).difference(self.missed, self.broken))


def survey_scene(videos: Videos, scene: range) -> SceneSurvey:
    """Read the small frames of a scene once, and survey them."""
    sources = videos.small_source
    thumbnails = []
    sharpness = []
    likeness = []
    changes = []
    held = dict[int, int]()
    changed = np.full(size_of(videos.small_edit[scene.start]), sources is None or videos.is_enlarged)
    structures = deque[list[np.ndarray]](maxlen=2)
    for position in scene:
        edit = videos.small_edit[position].astype(np.float32)
        frames = [edit] if sources is None else [edit, sources[position].astype(np.float32)]
        thumbnails.append([resized(frame, THUMBNAIL)[..., :3] for frame in frames])
        structures.append([structure(frame) for frame in frames])
        of_edit = structures[-1][0]
        of_source = structures[-1][-1]  # without a source, this is the edit's too
        source_contrast = 1 if sources is None else of_source.std() + 1
        sharpness.append(of_edit.std() / source_contrast)
        likeness.append(_likeness(of_edit, of_source))
        if sources is not None:
            change = change_from_source(*frames)
            changes.append(float(change.max()))
            changed |= change > NOISE
            if len(structures) == 2 and _is_held(*structures):
                held[position] = held.get(position - 1, position - 1)
    distances = _distances_from_neighbours(np.array(thumbnails))
    missed = _missed(np.array(changes)) if changes else np.zeros(len(scene), bool)
    broken = _broken(distances) & ~missed
    scores = _reference_scores(distances, np.array(sharpness), np.array(likeness))
    good = np.flatnonzero(~missed & ~broken)
    is_map = all(_is_map(videos, scene[good[index]]) for index in evenly_spaced(len(good), 3))
    if is_map:
        scores[[good.min(), good.max()]] = np.inf  # a trend would stop at the first and the last reference frame
    references = choose_references(scores, good)
    missed_at = (scene.start + np.flatnonzero(missed)).tolist()
    broken_at = (scene.start + np.flatnonzero(broken)).tolist()
    changed |= not changed.any()  # the change may be too fine to show in the small frames
    return SceneSurvey(scene, missed_at, broken_at, held, [scene[index] for index in references], changed, is_map)


def change_from_source(edit: np.ndarray, source: np.ndarray) -> np.ndarray:
    """Return by how much (h, w) an edit's frame differs from its source's, as a root mean square in blocks."""
    if edit.shape[2] == 4:
        source = cv2.cvtColor(source, cv2.COLOR_RGB2RGBA)
        source[..., 3] = 255
    return _in_blocks(fast_blur(edit - source, 0.7))


def _in_blocks(difference: np.ndarray) -> np.ndarray:
    return np.sqrt(cv2.blur(energy(difference), (BLOCK_PX, BLOCK_PX)).clip(0))


def _is_map(videos: Videos, position: int) -> bool:
    """Whether a frame looks like a data map, and not like a drawing or a film in black and white."""
    frame = videos.small_edit[position].astype(np.float32)
    if frame.shape[2] == 4 or (np.ptp(frame, axis=2) > NOISE).mean() > MAP_TEXTURE:
        return False
    grey = cv2.convertScaleAbs(fast_blur(luma(frame), 0.7))
    if (cv2.absdiff(grey, cv2.medianBlur(grey, 5)) > NOISE).mean() > MAP_TEXTURE:
        return False
    sources = videos.small_source
    return (
        sources is None or _likeness(structure(frame), structure(sources[position].astype(np.float32))) < MAP_LIKENESS
    )


def _likeness(first: np.ndarray, second: np.ndarray) -> float:
    """Return the correlation of two images' structures."""
    return float((first * second).mean() / (first.std() * second.std() + 1e-3))


def _is_held(before: list[np.ndarray], after: list[np.ndarray]) -> bool:
    """Whether the edit stands still between two frames while its source moves, given the structures of both."""
    steps = []
    for first, second in zip(before, after, strict=True):
        first = first / (first.std() + 0.1)
        second = second / (second.std() + 0.1)
        steps.append(_in_blocks(fast_blur(second - first, 1)).max())
    return bool(steps[0] < HELD_RATIO * steps[1])


def _missed(changes: np.ndarray) -> np.ndarray:
    """Mark the short runs of unchanged frames between fully edited ones, given each frame's largest change (T,)."""
    missed = np.zeros(len(changes), bool)
    start = 0
    for is_unchanged, run in groupby(changes < NOISE):
        stop = start + len(list(run))
        sides = changes[[index for index in (start - 1, stop) if 0 <= index < len(changes)]]
        if is_unchanged and len(sides) and stop - start <= (MAX_MISSED if len(sides) == 2 else MAX_MISSED_AT_END):
            nearby = changes[max(start - NEIGHBOURS, 0) : stop + NEIGHBOURS]
            is_abrupt = sides.min() > FULL_RATIO * np.median(nearby[nearby >= NOISE])
            missed[start:stop] = is_abrupt and changes[start:stop].max() < MISSED_RATIO * sides.min()
        start = stop
    return missed


def _distances_from_neighbours(thumbnails: np.ndarray) -> np.ndarray:
    """Return how far (T, V, N) each pixel of thumbnails (T, V, h, w, 3) of V videos is from its median over time."""
    windows = (thumbnails[max(t - NEIGHBOURS, 0) : t + NEIGHBOURS + 1] for t in range(len(thumbnails)))
    distances = [np.abs(own - np.median(window, 0)).mean(3) for own, window in zip(thumbnails, windows, strict=True)]
    return np.reshape(distances, (*thumbnails.shape[:2], -1))


def _broken(distances: np.ndarray) -> np.ndarray:
    """Mark the frames that are far from their neighbours where the source's frames are not."""
    unexplained = distances[:, 0] - 2 * distances[:, 1:].sum(1)
    marked = []
    for far in np.quantile(unexplained, 1 - np.array(BROKEN_AREAS), axis=1):
        usual = [np.median(far[max(t - NEIGHBOURS, 0) : t + NEIGHBOURS + 1]) for t in range(len(far))]
        marked.append(far > np.maximum(BROKEN_DISTANCE, BROKEN_RATIO * np.array(usual)))
    in_part, mostly = marked
    run_lengths = [len(list(run)) for _, run in groupby(in_part)]
    own_run_length = np.repeat(run_lengths, run_lengths)
    return mostly | (in_part & (own_run_length < OVERLAY_FRAMES))


def _reference_scores(distances: np.ndarray, sharpness: np.ndarray, likeness: np.ndarray) -> np.ndarray:
    """Score the frames (T,): a sharp one, which is close to its neighbours in both videos, scores high.

    So does one whose edges are like the source's, because other edges are often invented. A single frame gains nothing
    by being more like the source than all of its neighbours, because the tool may have left it half edited.
    """
    likeness = np.minimum(likeness, rank_filter(likeness, -2, 2 * NEIGHBOURS + 1, mode="mirror"))
    return 4 * np.log(sharpness + 1e-3) + LIKENESS_WEIGHT * likeness - np.log((distances**2).mean((1, 2)) + 1) / 2


def choose_references(scores: np.ndarray, candidates: np.ndarray) -> list[int]:
    """Choose the best of the candidates near both ends, and near every ``INTERVAL``-th frame between them.

    Args:
        scores: (T,) of all frames.
        candidates: ascending indices into ``scores``.
    """
    count = len(candidates)
    places = np.linspace(0, count - 1, round(count / INTERVAL) + 1).round().astype(int)
    windows = [candidates[max(place - LEEWAY, 0) : place + LEEWAY + 1] for place in places]
    chosen = {window.item(scores[window].argmax()) for window in windows}
    return sorted(chosen)
