"""The style file: differences to a generator's weights, and the numbers of the frame filter.

It is a safetensors file, whose tensors have the names of the generator's weights. Large kernels are stored in 8 bits.
Such a kernel has a second tensor, whose name ends in ``:scale``. Multiply the two, and divide by 127.

The header has the entries ``kind`` (always ``generator_difference``), ``licence``, ``card`` and ``config``. ``config``
is a JSON object with these keys:

- ``format``: 2.
- ``family``: the family whose generator the style changes.
- ``size``: the largest image side, in px, that the style was trained for. Files of format 1 lack it.
- ``frame_filter``: the fields of :class:`~tempcons.base.settings.frame_filter.FrameFilter`; a missing one has its
  default.
- ``on_paper``: whether the generator's colours are projected onto paper and graphite; false if it is missing.
"""

import operator
from dataclasses import asdict, dataclass, replace
from pathlib import Path

import torch
from torch import Tensor

from tempcons.base.settings.frame_filter import FrameFilter
from tempcons.compositing.style_layer.frame_filter import paper_projection
from tempcons.errors import WeightsError
from tempcons.networks.weights.arrays import STYLE_KIND, holds_style
from tempcons.networks.weights.assets import Asset, read_asset, save_asset

FORMAT = 2  # format 1 lacks the size and the frame filter's sharpening
SCALE = ":scale"  # suffix of the factors of a tensor that is stored in 8 bits
MIN_QUANTISED = 8192  # a kernel with at least this many values is stored in 8 bits; smaller ones keep 16 bits
DEFAULT_SIZE = 256  # the side in px that a style was trained for, if its file doesn't say
LICENCE = "NVIDIA Source Code License, research and evaluation only; and that of its examples"


@dataclass(frozen=True)
class StyleFile:
    """A loaded style."""

    differences: dict[str, Tensor]  # the changes of the weights, by their names in the generator's state dict
    frame_filter: FrameFilter | None  # None for plain differences, such as those trained from a text
    record: dict[str, str]  # the file's entry in a run's manifest
    size: int = DEFAULT_SIZE  # the side in px of the largest images that the style was trained for
    on_paper: bool = False  # whether it is a drawing, whose generator must render no colour


def drawing_colours(strength: float) -> Tensor:
    """Return the affine map (3, 4) on the colours of a drawing's generator. From strength 1 on, it leaves no colour."""
    return torch.eye(3, 4).lerp(torch.from_numpy(paper_projection()), min(strength, 1.0))


def save_style(
    path: Path,
    differences: dict[str, Tensor],
    frame_filter: FrameFilter,
    family: str,
    licence: str = LICENCE,
    size: int = DEFAULT_SIZE,
) -> None:
    """Write a style. Kernels (..., O, I, K, K) are stored in 8 bits, with a factor for each output channel.

    Differences that were read from a style file are stored without further loss.
    """
    tensors = dict(differences)
    for name, value in differences.items():
        if value.ndim >= 4 and value.numel() >= MIN_QUANTISED:
            scale = value.abs().amax((-3, -2, -1), keepdim=True).clamp_min(1e-4)
            tensors |= {name: (127 * value / scale).round().to(torch.int8), name + SCALE: scale}
    config = {"format": FORMAT, "family": family, "size": size, "frame_filter": asdict(frame_filter)}
    config["on_paper"] = frame_filter.shading >= 1
    save_asset(path, tensors, STYLE_KIND, config, licence)


def read_style(path: Path, family: str) -> StyleFile:
    """Read a user's style file.

    Raises:
        WeightsError: it is no style, is damaged or too new, or was learned for another family.
    """
    if not holds_style(path):
        finding = f"{path} is not a style file, or is damaged"
        raise WeightsError("edit", finding, "use the file that edit=examples wrote")
    asset = read_asset(path, STYLE_KIND)
    return decode_style(replace(asset, record=asset.record | {"card": str(path)}), family)


def decode_style(asset: Asset, family: str | None = None) -> StyleFile:
    """Convert the contents of a file to a style; see :func:`read_style`."""
    name = asset.record["name"]
    config = asset.config
    tensors = asset.tensors
    if config.get("format", FORMAT) not in (1, FORMAT):
        raise WeightsError("edit", f"the style {name} has format {config['format']}", "update tempcons")
    if family and config.get("family", family) != family:
        raise WeightsError("edit", f"the style {name} is not for family={family}", f"set family={config['family']}")
    try:
        frame_filter = FrameFilter(**config["frame_filter"]) if "frame_filter" in config else None
        size = operator.index(config.get("size", DEFAULT_SIZE))
        differences = {
            key: value if value.is_floating_point() else value * tensors[key + SCALE] / 127
            for key, value in tensors.items()
            if not key.endswith(SCALE)
        }
    except (TypeError, KeyError) as error:
        raise WeightsError("edit", f"the style {name} is damaged ({error})", "learn it again") from error
    return StyleFile(differences, frame_filter, asset.record, size, config.get("on_paper") is True)
