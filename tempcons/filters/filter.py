"""A filter, and its painting onto a stream of frames."""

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
    """An edit that can be put on any face without the generator."""

    name: str
    layers: tuple[MeshLayer, ...]  # the first at the bottom
    licences: Mapping[str, str]  # of each network and data set that it was made with
    commercial_use: bool  # whether all of these allow it

    def scaled(self, strength: float) -> "Filter":
        """The edit ``strength`` times as strong; above 0. Glasses stay as they are."""
        return replace(self, layers=tuple(layer.scaled(strength) for layer in self.layers))


def stack(filters: Sequence[Filter]) -> Filter:
    """One or more filters as one, in their order, but with glasses on top.

    Those that change the face's shape come after those that don't, whose paint then moves with it.

    Raises:
        ConfigError: no filter, or more than one pair of glasses.
    """
    if not filters:
        raise ConfigError("filter", "no filter is given", "name one, such as beard")
    layers = [layer for one in sorted(filters, key=_changes_shape) for layer in one.layers]
    layers.sort(key=lambda layer: isinstance(layer, Glasses))
    name = "+".join(one.name for one in filters)
    if sum(isinstance(layer, Glasses) for layer in layers) > 1:
        raise ConfigError("filter", f"{name} has more than one pair of glasses", "choose one")
    licences = {source: licence for one in filters for source, licence in one.licences.items()}
    return Filter(name, tuple(layers), licences, all(one.commercial_use for one in filters))


def _changes_shape(filter_: Filter) -> bool:
    return any(isinstance(layer, Surface) and layer.displacement.offsets.any() for layer in filter_.layers)


def paint_frames(
    layers: Sequence[MeshLayer], frames: Iterable[tuple[Frame, list[TrackedHead]]], amounts: Iterable[float]
) -> Iterator[Frame]:
    """Frames with the layers on each of their heads, fitted to it when its track begins.

    Args:
        amounts: in [0, 1] for each frame: how far the layers have faded in.
    """
    fitted: dict[int, list[MeshLayer]] = {}
    for (frame, heads), amount in zip(frames, amounts, strict=True):
        fitted = {
            track: fitted[track] if track in fitted else [layer.fitted_to(head, frame) for layer in layers]
            for head, track in heads
        }
        for head, track in sorted(heads, key=lambda one: one.head.pose.scale) if amount else ():  # the nearest last
            for layer in fitted[track]:
                layer.paint(head, frame, amount)
        yield frame
