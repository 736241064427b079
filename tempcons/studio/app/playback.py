"""Show saved videos in any browser. A result keeps its source's format, so some are played from a temporary copy."""

import asyncio
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path
from threading import Event

import cv2
import numpy as np

from tempcons.errors import InputError
from tempcons.studio.app.preview import encode_jpeg
from tempcons.studio.app.workspace import Workspace
from tempcons.video.clip import ClipConfig, open_clip
from tempcons.video.read import open_video
from tempcons.video.tracks import video_track
from tempcons.video.write import even_size, settings_like, write_video

CODECS, PIXEL_FORMATS = ("h264", "vp9"), ("yuv420p", "yuvj420p")  # what all browsers play
COPY_PX, POSTER_PX = 1280, 320  # the largest longer sides of a playable copy and of a poster
COPY_CRF = 22


def needs_copy(path: Path) -> bool:
    """Return whether some browsers can't play a video: 10 bits, HEVC, ProRes or RGB. No copy helps a damaged one."""
    try:
        with open_video(path) as video:
            track = video_track(video)
            return (
                track.codec_context.codec.canonical_name not in CODECS
                or track.codec_context.pix_fmt not in PIXEL_FORMATS
            )
    except InputError:
        return False


def poster(path: Path) -> bytes:
    """Return a video's first frame as a small JPEG."""
    return encode_jpeg(_reduced(open_clip(ClipConfig(str(path), num_frames=2)).frames.take(0), POSTER_PX))


class PlayableCopies:
    """Encodes videos as 8-bit H.264, each once and on demand."""

    def __init__(self, workspace: Workspace) -> None:
        self._workspace = workspace
        self._is_closed = Event()
        self._copies: dict[Path, asyncio.Task[Path]] = {}

    async def get(self, video: Path) -> Path:
        """Return a video's copy; raise InputError if it can't be read or written."""
        task = self._copies.get(video)
        if task is None or (task.done() and task.exception()):
            task = self._copies[video] = self._workspace.start(asyncio.to_thread(self._encode, video))
        return await asyncio.shield(task)

    def close(self) -> None:
        """Stop encoding."""
        self._is_closed.set()

    def _encode(self, video: Path) -> Path:
        clip = open_clip(ClipConfig(str(video)))

        def frames() -> Iterator[np.ndarray]:
            for frame in clip.frames.stream():
                if self._is_closed.is_set():
                    raise InputError("page", "The program has ended")
                yield _reduced(frame, COPY_PX)

        settings = replace(settings_like(video, clip.fps, clip.timestamps_s), crf=COPY_CRF, is_draft=True, colour=None)
        return write_video(self._workspace.new_folder("playback") / "copy.mp4", frames(), settings)


def _reduced(frame: np.ndarray, longer_px: int) -> np.ndarray:
    height, width = (round(side * min(1, longer_px / max(frame.shape))) for side in frame.shape[:2])
    return cv2.resize(frame, even_size((height, width))[::-1], interpolation=cv2.INTER_AREA)
