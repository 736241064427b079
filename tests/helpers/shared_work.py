"""Pure functions that hundreds of tests call with the same arguments. Each process computes their results only once."""

import hashlib
from functools import cache

import numpy as np
import pytest
from omegaconf import grammar_parser

from tempcons.networks.lite import LiteNetwork

MAX_BYTES = 300 << 20  # of remembered outputs


def share_parsed_interpolations(patch: pytest.MonkeyPatch) -> None:
    """OmegaConf parses each ``${...}`` again whenever it is copied or read, which is a third of composing a config."""
    parse = cache(grammar_parser.parse)
    for module in ("base", "_utils"):
        patch.setattr(f"omegaconf.{module}.parse", parse)


def share_tracking(patch: pytest.MonkeyPatch) -> None:
    """Remember what the detector, the mesh and the other small networks give for an image.

    Many tests track the same frames of the demo clip. All of the tracker's own code still runs each time.
    """
    run, outputs, total = LiteNetwork.__call__, {}, 0

    def run_once(network: LiteNetwork, image: np.ndarray) -> list[np.ndarray]:
        nonlocal total
        key = network, image.shape, image.dtype, hashlib.sha256(np.ascontiguousarray(image).data).digest()
        if (result := outputs.get(key)) is None:
            if total > MAX_BYTES:
                outputs.clear()
                total = 0
            result = outputs[key] = run(network, image)
            total += sum(output.nbytes for output in result)
        return [output.copy() for output in result]

    patch.setattr(LiteNetwork, "__call__", run_once)
