"""Layers on disk, from which whole frames are pasted as they are read: far less than those frames."""

from collections.abc import Iterable, Iterator
from pathlib import Path
from zipfile import ZipFile

import cv2
import numpy as np

from tempcons.compositing.paste import Layer

LEVELS = np.array([255, 1, 1, 1], np.float32)  # in which the share that is kept and the three colours are counted
ZERO = 1152  # in 16 bits; halfway between multiples of 256, so that the high byte seldom changes
PNG = cv2.IMWRITE_PNG_COMPRESSION, 3


def write_layers(path: Path, layers: Iterable[Layer]) -> None:
    """Write a zip with a PNG for each layer, rounded to whole levels."""
    with ZipFile(path, "w") as archive:
        for at, layer in enumerate(layers):
            image = np.rint(np.dstack([layer.keep, layer.add]) * LEVELS + ZERO).astype(np.uint16)
            archive.writestr(f"{at}.png", cv2.imencode(".png", image, PNG)[1].tobytes())


def read_layers(path: Path, first: int = 0) -> Iterator[Layer]:
    """The layers that :func:`write_layers` was given, from a position on."""
    with ZipFile(path) as archive:
        for name in archive.namelist()[first:]:
            image = np.asarray(cv2.imdecode(np.frombuffer(archive.read(name), np.uint8), cv2.IMREAD_UNCHANGED))
            values = (image.astype(np.float32) - ZERO) / LEVELS
            yield Layer(np.ascontiguousarray(values[..., 0]), np.ascontiguousarray(values[..., 1:]))
