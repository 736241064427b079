"""What every stage's result depends on besides its inputs and its code: the libraries and the bundled weights."""

from collections.abc import Iterable
from contextlib import suppress
from functools import cache
from importlib import metadata
from pathlib import Path
from typing import Any

from tempcons.base.cache.keys import hash_file_once, make_key

PACKAGE_FOLDER = Path(__file__).parents[2]
# The manifest has the hashes of the networks that are downloaded.
WEIGHT_FILES = ("assets/*.safetensors", "networks/weights/manifest.yaml")
# The libraries that compute pixels or numbers. OpenCV is published under four names. An extra's library is left to the
# stage that uses it, so that installing the extra keeps the other results.
LIBRARIES = (
    *("torch", "torchvision", "pytorch-lightning", "torchmetrics", "kornia", "lpips"),
    *("numpy", "scipy", "av", "decord", "pillow", "pillow-heif", "ai-edge-litert"),
    *("opencv-python", "opencv-python-headless", "opencv-contrib-python", "opencv-contrib-python-headless"),
)


@cache
def installation_key() -> dict[str, Any]:
    """Return the version of each installed library, and a digest of the weights. No library is imported."""
    weights = {path.name: hash_file_once(path) for pattern in WEIGHT_FILES for path in PACKAGE_FOLDER.glob(pattern)}
    return {"libraries": library_versions(LIBRARIES), "weights": make_key("weights", weights)}


def library_versions(names: Iterable[str]) -> dict[str, str]:
    """Return the versions of those of these libraries that are installed."""
    versions = {}
    for name in names:
        with suppress(metadata.PackageNotFoundError):
            versions[name] = metadata.version(name)
    return versions
