"""Edited frames on disk as their differences to the source's: a face is a small part of a frame."""

from collections.abc import Iterable, Iterator
from pathlib import Path
from zipfile import ZipFile

import cv2
import numpy as np

from tempcons.frames import Frames, StreamedFrames


def write_patches(path: Path, source: Frames, frames: Iterable[np.ndarray]) -> None:
    """Write a zip with a PNG for each frame (H, W, 3) uint8: the rectangle that has changed, modulo 256."""
    with ZipFile(path, "w") as archive:
        for at, frame in enumerate(frames):
            change = frame - source.take(at)
            left, top, width, height = cv2.boundingRect(change.reshape(len(change), -1))
            patch = change[top : top + height + 1, left // 3 : (left + width) // 3 + 1]  # never empty
            archive.writestr(f"{at}_{top}_{left // 3}.png", cv2.imencode(".png", patch)[1].tobytes())


def read_patches(path: Path, source: Frames) -> Frames:
    """The frames that :func:`write_patches` was given, to the last bit."""

    def frames_from(first: int) -> Iterator[np.ndarray]:
        with ZipFile(path) as archive:
            for name in archive.namelist()[first:]:
                at, top, left = map(int, Path(name).stem.split("_"))
                patch = np.asarray(cv2.imdecode(np.frombuffer(archive.read(name), np.uint8), cv2.IMREAD_COLOR))
                frame = source.take(at)
                frame[top : top + patch.shape[0], left : left + patch.shape[1]] += patch
                yield frame

    return Frames(StreamedFrames((len(source), *source.size), frames_from))
