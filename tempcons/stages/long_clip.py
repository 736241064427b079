"""Long clips: the edit is fitted on a short excerpt, and its layers are applied to all frames like a filter.

Inversion, phases and report then cost the same for any length. Every frame is still inverted if the edit replaces
pixels, if the clip shows several people, or if frames without a face count as an error.
"""

import logging
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace

import numpy as np

from tempcons.compositing.baking.build import RunLayer
from tempcons.compositing.baking.keyframes import rank_frames
from tempcons.compositing.layer import Layer
from tempcons.config import Config
from tempcons.context import Context
from tempcons.errors import id_ranges
from tempcons.faces.align import MIN_FRAMES, align
from tempcons.faces.geometry import estimate_geometry
from tempcons.faces.head import Head
from tempcons.faces.tracking.survey import Survey, survey_clip
from tempcons.filters.filter import Frame
from tempcons.planning.plan import EditProbe, plan_layers
from tempcons.results import Aligned, Clip, Span
from tempcons.runtime.streams import prefetch
from tempcons.video.output import Edit

log = logging.getLogger(__name__)

LONG_FACTOR = 2  # a clip is long if it has more than this many times the excerpt's frames
MIN_WINDOW = 8  # minimum number of excerpt frames per appearance


@dataclass(frozen=True)
class Excerpt:
    """The frames of a long clip on which its edit is fitted."""

    whole: Clip
    survey: Survey
    windows: dict[int, range]  # for each appearance in the survey, a range of indices into its heads

    @property
    def clip(self) -> Clip:
        """The excerpt as a clip."""
        ids = self.survey.frame_ids[sorted(index for window in self.windows.values() for index in window)]
        return self.whole.select(np.searchsorted(self.whole.frame_ids, ids))

    def edit_for_whole_clip(self, layers: Sequence[RunLayer], aligned: Aligned, span: Span) -> Edit:
        """Return a function that edits the whole clip with layers baked on the excerpt's ``aligned`` frames."""
        survey, weights = self.survey, span.weights(self.whole.timestamps_s).tolist()
        indices = {frame_id: index for index, frame_id in enumerate(survey.frame_ids.tolist())}

        def layers_for(index: int, head: Head, frame: Frame) -> list[Layer]:
            window = self.windows[int(survey.appearances[index])]
            middle = np.searchsorted(aligned.frame_ids, survey.frame_ids[window[len(window) // 2]])
            scene = next(number for number, scene in enumerate(aligned.scenes) if middle < scene.stop)
            baked = [layer.baked(scene) for layer in layers if layer.baked]
            is_same_track = survey.tracks[index] == survey.tracks[window.start]
            return baked if is_same_track else [layer.fitted_to(head, frame) for layer in baked]

        def edit(frames: Iterator[Frame]) -> Iterator[Frame]:
            track, fitted = None, []
            for frame, frame_id, weight in zip(prefetch(frames), self.whole.frame_ids.tolist(), weights, strict=True):
                if weight and (index := indices.get(frame_id)) is not None:
                    head = survey.heads.head(index)
                    if survey.tracks[index] != track:
                        track, fitted = survey.tracks[index], layers_for(index, head, frame)
                    for layer in fitted:
                        layer.render(head, frame, weight)
                yield frame

        return edit


def choose_excerpt(config: Config, clip: Clip, context: Context) -> Excerpt | None:
    """Choose the excerpt of a long clip. Return None if all frames must be inverted, and log why."""
    length = config.excerpt_frames
    has_video = config.phase == "full" or config.draft
    if length is None or len(clip.frames) <= LONG_FACTOR * length or not has_video or config.renders_every_frame:
        return None
    survey, reason = None, _settings_obstacle(config)
    if reason is None:
        survey = survey_clip(clip, context.cache)
        reason = _faces_obstacle(survey, clip, config)
    if survey is not None and reason is None:
        excerpt = Excerpt(clip, survey, _choose_windows(survey, length))
        if (reason := _layers_obstacle(excerpt, config, context)) is None:
            log.info("edit: fitted on frames %s, then applied to all", id_ranges(excerpt.clip.frame_ids.tolist()))
            if missing := id_ranges(np.setdiff1d(clip.frame_ids, survey.frame_ids).tolist()):
                log.warning("align: no face in frames %s; they are left unedited", missing)
            return excerpt
    log.info("edit: all %d frames are inverted, because %s", len(clip.frames), reason)
    return None


def for_excerpt(config: Config) -> Config:
    """Adapt the settings to an excerpt, which has a face in every frame and is edited from start to end."""
    return replace(
        config, align=replace(config.align, on_missing="interpolate"), edit=replace(config.edit, span=Span())
    )


def _settings_obstacle(config: Config) -> str | None:
    faces = config.align
    if config.others or faces.face not in ("auto", "largest") or faces.face_box or faces.landmarks_path:
        return "people are chosen by a setting"
    if config.anchor is not None or not faces.scene_cuts or faces.turn not in ("auto", 0):
        return "anchor, align.scene_cuts or align.turn is set"
    if any(part.layer == "replacement" and part.strength > 0 for part in config.edit.parts):
        return "the edit replaces pixels"
    return None


def _faces_obstacle(survey: Survey | None, clip: Clip, config: Config) -> str | None:
    if survey is None or (len(survey.frame_ids) < len(clip.frames) and config.align.on_missing != "keep_original"):
        return "the mesh loses the face in some frames (align.on_missing=keep_original leaves those unedited)"
    return "the clip shows several people" if survey.has_rivals else None


def _layers_obstacle(excerpt: Excerpt, config: Config, context: Context) -> str | None:
    if min(map(len, excerpt.windows.values())) < MIN_FRAMES:
        return "a face appears in only one frame"
    clip = excerpt.clip
    geometry = estimate_geometry(clip, align(clip, for_excerpt(config).align, context), context.cache)
    if len(geometry) < len(clip.frames):
        return "the clip shows several people"
    planned = plan_layers(config.edit, config.stitch, EditProbe(geometry, context.family))
    return "the edit replaces pixels" if any(layer.spec.kind == "replacement" for layer in planned) else None


def _choose_windows(survey: Survey, length: int) -> dict[int, range]:
    """Choose a window in the longest track of each appearance, with about ``length`` frames in total."""
    appearances = np.unique(survey.appearances).tolist()
    per_appearance, windows = max(MIN_WINDOW, length // len(appearances)), {}
    for appearance in appearances:
        longest = np.bincount(survey.tracks[survey.appearances == appearance]).argmax()
        indices = np.flatnonzero(survey.tracks == longest)
        windows[appearance] = _best_window(survey, range(indices[0], indices[-1] + 1), per_appearance)
    return windows


def _best_window(survey: Survey, track: range, length: int) -> range:
    """Among the windows that contain the track's best frontal frame, return the one with the most varied poses."""
    if len(track) <= length:
        return track
    heads = survey.heads.select(track)
    [best] = rank_frames(heads, 1)
    views = np.array([heads.pose(index).view[:2] for index in range(len(heads))])
    starts = range(max(0, best - length + 1), min(best, len(track) - length) + 1)
    start = max(starts, key=lambda start: views[start : start + length].std(0).sum())
    return track[start : start + length]
