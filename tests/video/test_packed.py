"""Large frame arrays are packed as lossless video."""

import gc
import multiprocessing
import pickle
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import av
import numpy as np
import pytest
from torch.utils.data import DataLoader
from videos import moving_square

from tempcons.base.frames import PACKED_LONGER, Frames, write_frames

FRAMES = moving_square(20)


def test_large_frames_are_packed_and_read_back_exactly(tmp_path, monkeypatch) -> None:
    monkeypatch.setattr("tempcons.base.frames.PACKED_ABOVE", 0)
    write_frames(tmp_path / "f.npy", (20, 48, 64), (FRAMES[i : i + 3] for i in range(0, 20, 3)))
    [file] = tmp_path.iterdir()
    assert file.suffix == ".nut"
    assert file.stat().st_size < FRAMES.nbytes / 2
    frames = Frames.open(tmp_path / "f.npy")
    assert (len(frames), frames.size) == (20, (48, 64))
    np.testing.assert_array_equal(np.stack(list(frames.stream())), FRAMES)
    for index in (7, 3, -1, slice(4, 9), slice(None, None, 6), [2, 5, 4], []):
        np.testing.assert_array_equal(frames.take(index), FRAMES[index])
    assert frames.digest == Frames(FRAMES).digest
    np.testing.assert_array_equal(pickle.loads(pickle.dumps(frames)).take(3), FRAMES[3])
    with ThreadPoolExecutor(4) as threads:
        together = list(threads.map(frames.take, list(range(20)) * 10))
    np.testing.assert_array_equal(np.stack(together), np.concatenate([FRAMES] * 10))


def drop_open_decoder(path: Path) -> None:
    """Leave a decoder with threads to the garbage collector."""
    container = av.open(str(path))
    container.streams.video[0].thread_type = "AUTO"
    decoder = container.decode(video=0)
    next(decoder)
    cycle: list[object] = [decoder]
    cycle.append(cycle)


@pytest.mark.skipif("fork" not in multiprocessing.get_all_start_methods(), reason="this system doesn't fork")
def test_a_forked_worker_reads_frames_whose_decoder_is_open_in_the_parent(tmp_path) -> None:
    pixels = moving_square(PACKED_LONGER + 10, 128, 128)
    write_frames(tmp_path / "f.npy", pixels.shape[:3], [pixels])
    frames = Frames.open(tmp_path / "f.npy")
    frames.take(7)

    def read(batch: list[int]) -> np.ndarray:
        gc.collect()
        return frames.take(batch)

    positions = [7, 8, 300, 2]
    gc.disable()
    try:
        drop_open_decoder(tmp_path / "f.nut")
        options = {"num_workers": 1, "timeout": 20, "multiprocessing_context": "fork"}
        [in_worker] = DataLoader(positions, len(positions), collate_fn=read, **options)  # type: ignore[arg-type,var-annotated]
    finally:
        gc.enable()
    np.testing.assert_array_equal(in_worker, pixels[positions])
    np.testing.assert_array_equal(frames.take(8), pixels[8])
