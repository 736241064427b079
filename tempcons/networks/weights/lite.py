"""Published TFLite models by name."""

from functools import cache
from pathlib import Path

from tempcons.networks.lite import LiteNetwork
from tempcons.networks.weights import registry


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
