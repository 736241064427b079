"""Stores a clip's detail as one buffer of its generator, so that a result and a state dict both hold it.

The buffer has the bytes of a safetensors file with these tensors:

- ``numbers``, ``codes`` and ``weight``: the fields of :class:`~tempcons.networks.clip_detail.ClipDetail`.
- ``crop.N``: the unedited crop of frame N at 256 px, as the bytes of a PNG file with red and blue swapped.
- ``encoder.NAME``, ``proxy.head.NAME``: the weights of the detail encoder and the proxy, in half precision. A later
  release may bundle others.
- ``proxy.generator.NAME``: those weights of the unedited generator that differ from the published ones.
"""

import copy
from collections.abc import Mapping
from itertools import count
from typing import cast

import cv2
import numpy as np
import torch
from safetensors.torch import load, save
from torch import Tensor, nn

from tempcons.base.arrays import resized_square
from tempcons.base.frames import Frames, StreamedFrames
from tempcons.networks.clip_detail import ClipDetail, DetailedGenerator, DetailNetworks
from tempcons.networks.detail_encoder import SIZE, DetailEncoder
from tempcons.networks.mobile_stylegan import MobileStyleGAN
from tempcons.networks.thumbnail import ThumbnailHead, Thumbnails

BUFFER = "stored_detail"
GENERATOR = "proxy.generator."


class EncodedFrames(StreamedFrames):
    """Crops that are held as image files. Unlike other streams, they can be sent to another process."""

    def __init__(self, files: list[np.ndarray]) -> None:
        super().__init__((len(files), SIZE, SIZE), count, self._decoded)
        self.files = files

    def _decoded(self, index: int) -> np.ndarray:
        return np.asarray(cv2.imdecode(self.files[index], cv2.IMREAD_COLOR))

    def __reduce__(self) -> tuple:
        return EncodedFrames, (self.files,)


def pack_detail(detail: ClipDetail, published: dict[str, Tensor]) -> Tensor:
    """Return the bytes (N,) of a fixed detail, given the state dict of the published generator."""
    tensors = {"numbers": detail.numbers, "codes": detail.codes, "weight": detail.weight}
    for name, value in detail.networks.state_dict().items():
        if not name.startswith(GENERATOR):
            tensors[name] = value.cpu().half()
        elif not value.cpu().equal(published.get(name.removeprefix(GENERATOR), torch.empty(0))):
            tensors[name] = value.cpu()
    for index, frame in enumerate(detail.frames.stream()):
        _, file = cv2.imencode(".png", resized_square(frame, SIZE))
        tensors[f"crop.{index}"] = torch.from_numpy(file)
    data = save({name: value.contiguous() for name, value in tensors.items()})
    return torch.frombuffer(bytearray(data), dtype=torch.uint8)


def with_stored_detail[Generator: nn.Module](published: Generator, state: Mapping[str, Tensor]) -> Generator:
    """Return the published generator with the detail in a state dict, also as a buffer; or as it is, without any."""
    if BUFFER not in state or not isinstance(published, MobileStyleGAN):
        return published
    tensors = load(state[BUFFER].numpy().tobytes())
    numbers = tensors.pop("numbers")
    crops = EncodedFrames([tensors.pop(f"crop.{index}").numpy() for index in range(len(numbers))])
    codes = tensors.pop("codes")
    weight = tensors.pop("weight")
    networks = DetailNetworks(DetailEncoder(), Thumbnails(copy.deepcopy(published), ThumbnailHead()))
    unedited = {name.removeprefix(GENERATOR): value for name, value in tensors.items() if name.startswith(GENERATOR)}
    networks.proxy.generator.adopt_buffers(unedited)
    networks.load_state_dict(networks.state_dict() | tensors)
    generator = DetailedGenerator.of(published, ClipDetail(networks, Frames(crops), numbers, codes, weight=weight))
    generator.register_buffer(BUFFER, state[BUFFER].clone())
    return cast(Generator, generator)
