"""Cropped videos are told from scaled ones."""

import cv2
import numpy as np
import pytest
from videos import demo_clip, encode

from tempcons.base.cache import Cache
from tempcons.tools.comparison.run import match_videos
from tempcons.video.clip import ClipConfig
from tempcons.video.read import probe, read_pyav

pytestmark = pytest.mark.slow


def test_a_crop_is_reported_and_undone_even_at_the_size_of_the_source(tmp_path):
    frames = np.stack(list(read_pyav(probe(demo_clip()), range(0, 24, 4))))
    source = ClipConfig(str(encode(tmp_path / "source.mp4", frames)))

    def match(edited, size):
        path = encode(tmp_path / "edit.mp4", np.stack([cv2.resize(frame, size) for frame in edited]))
        return match_videos(source, {"edit": str(path)}, Cache(tmp_path / "cache"))

    [note] = match(frames, (480, 270)).notes
    assert "the sizes differ" in note
    for size in ((608, 342), (640, 360)):
        matched = match(frames[:, 9:-9, 16:-16], size)
        assert "cropped by 16 px at the left, 9 at the top" in matched.notes[0]
        assert cv2.absdiff(*(clip.frames.take(3) for clip in matched.videos.values())).mean() < 2
