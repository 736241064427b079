"""Read labelled photographs, and fit a classifier of their attributes."""

import csv
import io
import tarfile
from collections.abc import Callable
from pathlib import Path

import numpy as np
import torch
from PIL import Image
from torch import Tensor

Rows = list[dict[str, str]]

EXPRESSIONS = {"surprised": "surprise", "angry": "anger"}
FACE = slice(32, 116), slice(22, 106)  # the region of a portrait that the expression data set shows
BATCH = 32


def ridge(x: Tensor, y: Tensor, weight: float) -> Tensor:
    """Regress y on x by least squares with an L2 penalty of ``weight``."""
    return torch.linalg.solve(x.T @ x + weight * torch.eye(x.shape[1], dtype=x.dtype), x.T @ y)


def read_faces(folder: Path, keep: int = 1) -> tuple[Tensor, Rows]:
    """Read a data set's uint8 images (N, 3, S, S) and labels; keep every ``keep``-th, and all with rare expressions."""
    with (folder / f"{folder.name}.csv").open(encoding="utf-8") as file:
        rows = list(csv.DictReader(file))
    rows = [row for index, row in enumerate(rows) if index % keep == 0 or row.get("emotion") in EXPRESSIONS.values()]
    with tarfile.open(folder / f"{folder.name}.tar") as archive:
        files = {Path(member.name).name: member for member in archive.getmembers()}
        images = [Image.open(io.BytesIO(archive.extractfile(files[row["file"]]).read())) for row in rows]  # type: ignore[union-attr]
        pixels = np.stack([np.asarray(image.convert("RGB")) for image in images])
    return torch.from_numpy(pixels).permute(0, 3, 1, 2), rows


def read_expressions(folder: Path) -> tuple[Tensor, Tensor]:
    """Read uint8 images (N, 3, S, S) and labels (N, K) of EXPRESSIONS.

    The images are converted to gray, because colour would reveal which data set they come from.
    """
    images, rows = read_faces(folder, keep=4)
    return gray(images.float()).byte(), torch.tensor(
        [[row["emotion"] == name for name in EXPRESSIONS.values()] for row in rows]
    )


def gray(images: Tensor) -> Tensor:
    """Convert images (N, 3, H, W) to gray, keeping three channels."""
    return images.mean(1, keepdim=True).expand(-1, 3, -1, -1)


def in_batches(function: Callable[[Tensor], Tensor], photographs: Tensor) -> Tensor:
    """Apply a function of images in [-1, 1] to uint8 images (N, 3, S, S), in batches."""
    return torch.cat([function(part.float() / 127.5 - 1) for part in photographs.split(BATCH)])


class Judge:
    """Scores images (N, 3, S, S) in [-1, 1] as (N, K), by ridge regression on features of labelled photographs.

    Args:
        features: maps images to features (N, F).
        photographs: uint8 (M, 3, S, S).
        labels: (M, K).
        weight: the ridge penalty.
    """

    def __init__(
        self, features: Callable[[Tensor], Tensor], photographs: Tensor, labels: Tensor, weight: float
    ) -> None:
        self.features = features
        x = in_batches(features, photographs).double()
        y = labels.double()
        centre = x.mean(0)
        scale = x.std(0) + 1e-6
        x = (x - centre) / scale
        weights = ridge(x, y - y.mean(0), weight)
        # Scale the scores to a standard deviation of 1 on the photographs.
        self.weights = (weights / (x @ weights).std(0)).float()
        self.centre = centre.float()
        self.scale = scale.float()

    def __call__(self, images: Tensor) -> Tensor:
        return (self.features(images) - self.centre) / self.scale @ self.weights
