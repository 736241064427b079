"""The benchmark's table and its long clips."""

import numpy as np
import pandas as pd
import pytest

from experiments.benchmarks.bench import long_clip, medians
from tempcons.video.encode import VideoSettings
from tempcons.video.read import probe, read_pyav
from tempcons.video.write import write_video


def test_steps_are_compared_by_their_medians() -> None:
    runs = [pd.Series({"align": seconds, "edit": 10.0}) for seconds in (1.0, 2.0, 30.0)]
    table = medians(runs, [pd.Series({"align": 4.0, "edit": 10.0})])
    assert table.loc["align"].tolist() == pytest.approx([2, 4, 0.5])
    assert table.loc["edit"].tolist() == pytest.approx([10, 10, 1])


def test_a_long_clip_plays_forth_and_back(tmp_path) -> None:
    levels = np.array([20, 100, 180], np.uint8)
    source = write_video(
        tmp_path / "a.mp4", levels[:, None, None, None] * np.ones((32, 32, 3), np.uint8), VideoSettings(25)
    )
    video = probe(long_clip(source, 7, 72, tmp_path / "b.mp4"))
    assert video.size == (72, 128)
    shown = [frame.mean() for frame in read_pyav(video, range(len(video)))]
    assert shown == pytest.approx(levels[[0, 1, 2, 1, 0, 1, 2]], abs=3)
