"""Masks of the person in the aligned crops. The motion step takes the source's motion only from there."""

from pathlib import Path
from typing import Any

import numpy as np
import torch
from torch import Tensor

from tempcons.base.arrays import blur, resized
from tempcons.base.cache import Cache
from tempcons.compositing.replacement.regions import dilated, occlusion_mask, region_mask
from tempcons.faces.geometry import Geometry
from tempcons.faces.masks.person import HEIGHT, PERSON_WEIGHTS, WIDTH, segment_view
from tempcons.networks.weights import registry

GRID = 64  # the masks' side in px
# These are fractions of the crop's side.
HAND_MARGIN = 0.05
FEATHER = 0.011


def person_masks(geometry: Geometry, cache: Cache) -> Tensor:
    """Return :func:`person_mask` (T, GRID, GRID) for all frames. The result is cached."""

    def make(folder: Path) -> dict[str, Any]:
        np.save(folder / "masks.npy", [person_mask(geometry, index) for index in range(len(geometry))])
        return {"weights": [registry.record(PERSON_WEIGHTS)]}

    depends = {"geometry": geometry, "weights": registry.entry(PERSON_WEIGHTS).sha256}
    return torch.from_numpy(np.load(cache.get("person_masks", depends, make) / "masks.npy"))


def person_mask(geometry: Geometry, index: int) -> np.ndarray:
    """Return a mask (GRID, GRID) that is 0 on the background, and around a hand or an object before the face."""
    # The crop is stretched over the network's whole input. With padding, it takes parts of the background for a person.
    crop = resized(geometry.aligned.frames.take(index), (HEIGHT, WIDTH))
    probability = segment_view(crop, np.eye(2, 3))
    person = resized(probability, (GRID, GRID)) > 0.5
    person |= region_mask(geometry, index, GRID, "face")  # the segmenter may miss a drawn face
    person &= ~dilated(occlusion_mask(geometry, index, GRID) > 0.5, HAND_MARGIN)
    return blur(person.astype(np.float32), FEATHER * GRID)
