"""A filter: a stack of layers with its name and licences."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace

from tempcons.compositing.layer import Layer, in_stack_order
from tempcons.compositing.layers.accessory import Glasses
from tempcons.errors import ConfigError


@dataclass(frozen=True)
class Filter:
    """An edit that can be applied to any face without the generator."""

    name: str
    layers: tuple[Layer, ...]  # from bottom to top
    licences: Mapping[str, str]  # the licence of each network and data set that the filter was made with, by name
    commercial_use: bool  # whether all of these licences allow commercial use

    @property
    def needs_face(self) -> bool:
        """Whether the filter changes only frames that show a face."""
        return all(layer.needs_face for layer in self.layers)

    def scaled(self, strength: float) -> Filter:
        """Return the filter scaled by a positive ``strength``. Glasses are unchanged."""
        return replace(self, layers=tuple(layer.scaled(strength) for layer in self.layers))


def stack(filters: Sequence[Filter]) -> Filter:
    """Combine one or more filters into one.

    Raises:
        ConfigError: no filter, or more than one pair of glasses.
    """
    if not filters:
        raise ConfigError("filter", "no filter is given", "name one, such as beard")
    layers = in_stack_order(layer for filter_ in filters for layer in filter_.layers)
    name = "+".join(filter_.name for filter_ in filters)
    if sum(isinstance(layer, Glasses) for layer in layers) > 1:
        raise ConfigError("filter", f"{name} has more than one pair of glasses", "choose one")
    licences = {source: licence for filter_ in filters for source, licence in filter_.licences.items()}
    return Filter(name, layers, licences, all(filter_.commercial_use for filter_ in filters))
