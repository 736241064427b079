"""Caches for the tests that run the real generator, which renders the same frames in stage after stage.

They change no image, and leave out all that needs a gradient or lies on a GPU.
"""

import zlib

import numpy as np
import pytest
import torch
from remembered import contents, remembered

from tempcons.networks.clip_detail import ALL_CELLS, ClipDetail
from tempcons.networks.generator import FaceGenerator


def share_renderings(patch: pytest.MonkeyPatch) -> None:
    """Compute a frame's detail once for each code, and its image once for each code and each state of the weights.

    The report's masks and the generator's drift get one sample each, as they have tests of their own.
    """
    patch.setattr(ClipDetail, "maps", remembered(ClipDetail.maps, _inputs_of_maps))
    patch.setattr(FaceGenerator, "synthesis", remembered(FaceGenerator.synthesis, _inputs_of_images))
    patch.setattr("tempcons.consistency.monitoring.mask_images.SAVED_PAIRS", 1)
    patch.setattr("tempcons.run.metrics.drift.SAMPLES", 1)


def _inputs_of_maps(detail, w, cells=ALL_CELLS):
    if w.is_cuda or (w.requires_grad and torch.is_grad_enabled()):
        return None
    indices, codes = detail.unedited(w.detach())
    frames = detail.frames.take(indices.numpy())
    networks = detail.networks.key, detail.networks.proxy.generator.size
    return contents(networks, frames, codes.numpy(), cells, detail.is_half, torch.is_autocast_enabled("cpu"))


def _inputs_of_images(generator, w, noise="const"):
    if w.is_cuda or torch.is_grad_enabled() or not isinstance(noise, str):
        return None
    weights = [zlib.crc32(np.ascontiguousarray(values)) for values in generator.state_dict().values()]
    detail = getattr(generator, "detail", None)
    networks = type(generator), generator.size, weights, detail and detail.key
    return contents(networks, w.detach().numpy(), noise, torch.is_autocast_enabled("cpu"))
