"""Small networks on LiteRT, which starts in a tenth of a second and needs no PyTorch."""

import os
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from functools import cache
from pathlib import Path
from threading import Lock

import numpy as np
from ai_edge_litert.interpreter import Interpreter

from tempcons.networks.weights import registry


class LiteNetwork:
    """A TFLite model with one input, on one core; several threads may call it."""

    def __init__(self, model: bytes) -> None:
        self._interpreter = Interpreter(model_content=model, num_threads=1)
        self._lock = Lock()
        with _without_greeting():
            self._interpreter.allocate_tensors()
        self._input = self._interpreter.get_input_details()[0]["index"]
        self._outputs = [output["index"] for output in self._interpreter.get_output_details()]

    def __call__(self, image: np.ndarray) -> list[np.ndarray]:
        """The outputs for one image (H, W, C) float32, in the model's order and without their batch axis."""
        with self._lock:
            self._interpreter.set_tensor(self._input, image[None])
            self._interpreter.invoke()
            return [self._interpreter.get_tensor(index)[0] for index in self._outputs]


def load_lite(name: str) -> LiteNetwork:
    """The network of an entry of the manifest, loaded once.

    Raises:
        WeightsError: its file is missing or damaged.
    """
    return _load(name, registry.require_file(name))


@cache
def _load(name: str, path: Path) -> LiteNetwork:
    registry.verify(registry.entry(name), path)
    return LiteNetwork(path.read_bytes())


_stderr_lock = Lock()


@contextmanager
def _without_greeting() -> Iterator[None]:
    """LiteRT announces its CPU backend on the process's stderr, and has no setting against that; errors are raised."""
    with _stderr_lock, open(os.devnull, "wb") as nowhere:
        sys.stderr.flush()
        stderr = os.dup(2)
        try:
            os.dup2(nowhere.fileno(), 2)
            yield
        finally:
            os.dup2(stderr, 2)
            os.close(stderr)
