"""Pass a source through the reader and the writer, with a known change in place of an edit."""

from dataclasses import replace
from pathlib import Path
from typing import Any

import numpy as np

from tempcons.base.cache import Cache
from tempcons.base.frames import Frames
from tempcons.video.clip import ClipConfig, read_clip
from tempcons.video.clip_frames import Clip
from tempcons.video.output import RenderConfig, Targets, save_photo, write_full

PATCH, CHANGE = np.s_[16:32, 16:32], 20  # the brightened region, and the added intensity (0 to 255)


def read(source: Path, **settings: Any) -> Clip:
    """Read a clip, with a cache next to its source."""
    return read_clip(ClipConfig(str(source), **settings), Cache(source.parent / "cache"))


def write_edited(clip: Clip, **render: Any) -> Path:
    """Write the photo or video with a brightened patch into the folder ``out`` next to its source."""
    frames = clip.frames.take(slice(None))
    frames[:, *PATCH] = np.minimum(frames[:, *PATCH], 255 - CHANGE) + CHANGE
    edited = replace(clip, frames=Frames(frames))
    folder = clip.source.parent / "out"
    config = replace(RenderConfig(label=False, lossless=False, crf=1), **render)
    if len(frames) == 1:
        return save_photo(Targets(folder), edited, config)["full"]
    return write_full(Targets(folder), edited, clip, config, "patch")["full"]
