"""The tracker's result for a whole clip, cached, as a run needs it more than once."""

from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import numpy as np
from safetensors.numpy import load_file, save

from tempcons.base.cache import Cache
from tempcons.base.runtime.progress import track
from tempcons.base.runtime.streams import opencv_in_one_thread, prefetch
from tempcons.errors import FaceChoiceError, NoFaceError
from tempcons.faces.head import Head
from tempcons.faces.head_sequence import HeadSequence, pack_heads, unpack_heads
from tempcons.faces.masks import parsing
from tempcons.faces.masks.choice import choose_parser, tracking_weights
from tempcons.faces.settings import AlignConfig
from tempcons.faces.tracking.selection import PersonChoice
from tempcons.faces.tracking.tracker import Tracker
from tempcons.networks.weights import registry
from tempcons.networks.weights.assets import load_asset
from tempcons.video.buffer import RgbBuffer
from tempcons.video.clip_frames import Clip

# A person is a passer-by if their size times their duration is below this fraction of the most prominent person's.
MIN_PROMINENCE = 0.1


@dataclass(frozen=True)
class Survey:
    """The N heads of the selected people in a clip of T frames."""

    heads: HeadSequence
    positions: np.ndarray  # (N,) the position in the clip of each head's frame, ascending
    tracks: np.ndarray  # (N,) track ids
    people: np.ndarray  # (N,) person ids
    cuts: np.ndarray  # positions that begin a new scene
    shows_others: np.ndarray  # (T,) bool: whether a frame has faces, but no selected one

    @property
    def main_people(self) -> list[int]:
        """The ids of everybody except passers-by."""
        prominence = np.bincount(self.people, np.ptp(self.heads.points[..., :2], axis=1).max(1))
        return np.flatnonzero(prominence > MIN_PROMINENCE * prominence.max()).tolist()


def tracker_records(commercial_use: bool) -> list[dict[str, Any]]:
    """Return the hash and licence of each of the tracker's networks."""
    assets = ["template"] if commercial_use else ["template", parsing.WEIGHTS]
    return [*map(registry.record, tracking_weights(commercial_use)), *(load_asset(name).record for name in assets)]


def survey_clip(clip: Clip, config: AlignConfig, cache: Cache, commercial_use: bool = False) -> Survey:
    """Track the people that the settings select.

    Raises:
        TempconsError: there is no such face, the choice is ambiguous, or a network is missing.
    """
    parser = choose_parser(commercial_use)
    weights = tracker_records(commercial_use)
    choice = PersonChoice(str(config.face), config.face_box)
    quarters = 0 if config.turn == "auto" else config.turn // 90
    options: dict[str, Any] = {"lag": config.lookahead, "finds_cuts": config.scene_cuts, "quarters": quarters}

    def make(folder: Path) -> dict[str, Any]:
        tracker = Tracker(choice, parser, clip.fps, **options)
        rows = []

        def heads() -> Iterator[Head]:
            tracked = prefetch(tracker.heads(map(RgbBuffer, prefetch(clip.frames.stream()))))
            for position, frame_heads in enumerate(track(tracked, "tracking the face", len(clip.frames))):
                for head, track_id in frame_heads:
                    rows.append((position, track_id))
                    yield head

        with opencv_in_one_thread():
            arrays = pack_heads(heads())
        if not rows and any(tracker.shows_others):
            raise FaceChoiceError("align", f"no face for {choice}", "choose another, or align.face=all")
        if not rows:
            raise NoFaceError("align", "no face in any frame", "check the clip; the face must be seen from the front")
        positions, tracks = np.array(rows).T.copy()
        columns = {"positions": positions, "tracks": tracks, "people": np.array(tracker.people)[tracks]}
        columns |= {"cuts": np.array(tracker.cuts, int), "shows_others": np.array(tracker.shows_others)}
        (folder / "heads.safetensors").write_bytes(save(arrays))
        (folder / "tracks.safetensors").write_bytes(save(columns))
        return {"weights": weights}

    hashes = [record["sha256"] for record in weights]
    folder = cache.get("faces", {"clip": clip, "choice": choice, "weights": hashes, **options}, make)
    heads = HeadSequence(**unpack_heads(load_file(folder / "heads.safetensors")))
    return Survey(heads, **load_file(folder / "tracks.safetensors"))
