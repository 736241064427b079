"""A filter, and how it is painted onto a stream of frames."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import TypeVar

from tempcons.compositing.accessory import Glasses
from tempcons.compositing.mesh_layer import MeshLayer
from tempcons.compositing.surface import Surface
from tempcons.errors import ConfigError
from tempcons.faces.following import TrackedHead
from tempcons.video.buffer import FrameBuffer

Frame = TypeVar("Frame", bound=FrameBuffer)


@dataclass(frozen=True)
class Filter:
    """An edit that can be applied to any face without the generator."""

    name: str
    layers: tuple[MeshLayer, ...]  # from bottom to top
    licences: Mapping[str, str]  # by name, for each network and data set that went into it
    commercial_use: bool  # whether all of these licences allow commercial use

    def scaled(self, strength: float) -> "Filter":
        """Return the filter scaled by a positive ``strength``. Glasses are unchanged."""
        return replace(self, layers=tuple(layer.scaled(strength) for layer in self.layers))


def stack(filters: Sequence[Filter]) -> Filter:
    """Combine one or more filters into one, in their order, but with glasses on top.

    Filters that deform the face are applied last, so that the paint of the others moves with it.

    Raises:
        ConfigError: no filter, or more than one pair of glasses.
    """
    if not filters:
        raise ConfigError("filter", "no filter is given", "name one, such as beard")
    layers = [layer for filter_ in sorted(filters, key=_changes_shape) for layer in filter_.layers]
    layers.sort(key=lambda layer: isinstance(layer, Glasses))
    name = "+".join(filter_.name for filter_ in filters)
    if sum(isinstance(layer, Glasses) for layer in layers) > 1:
        raise ConfigError("filter", f"{name} has more than one pair of glasses", "choose one")
    licences = {source: licence for filter_ in filters for source, licence in filter_.licences.items()}
    return Filter(name, tuple(layers), licences, all(filter_.commercial_use for filter_ in filters))


def _changes_shape(filter_: Filter) -> bool:
    return any(isinstance(layer, Surface) and layer.displacement.offsets.any() for layer in filter_.layers)


def paint_frames(
    layers: Sequence[MeshLayer], frames: Iterable[tuple[Frame, list[TrackedHead]]], amounts: Iterable[float]
) -> Iterator[Frame]:
    """Paint the layers on each head of each frame. They are fitted to a head when its track begins.

    Args:
        amounts: the layers' fade-in weight in [0, 1] for each frame.
    """
    fitted: dict[int, list[MeshLayer]] = {}
    for (frame, heads), amount in zip(frames, amounts, strict=True):
        fitted = {
            track: fitted[track] if track in fitted else [layer.fitted_to(head, frame) for layer in layers]
            for head, track in heads
        }
        for head, track in sorted(heads, key=lambda item: item.head.pose.scale) if amount else ():  # nearest last
            for layer in fitted[track]:
                layer.paint(head, frame, amount)
        yield frame
