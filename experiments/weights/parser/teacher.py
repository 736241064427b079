"""Masks from SAM 2.1 (Ravi et al. 2024; Meta's, Apache-2.0), prompted with the rough masks of weaker networks.

It needs ``pip install transformers``.
"""

import cv2
import numpy as np
import torch

from tempcons.faces.masks.parsing import MEAN, STD

MODEL = "facebook/sam2.1-hiera-tiny"


class Teacher:
    """Segments square pictures at ``size`` px. The network was made for 1024 px, which small crops don't fill."""

    def __init__(self, size: int) -> None:
        from transformers import Sam2Config, Sam2Model  # lazy: training from stored labels doesn't need it

        config = Sam2Config.from_pretrained(MODEL)
        config.prompt_encoder_config.image_size = size
        config.vision_config.backbone_feature_sizes = [[size // stride] * 2 for stride in (4, 8, 16)]
        self.size = size
        self.network = Sam2Model.from_pretrained(MODEL, config=config).eval().requires_grad_(False)

    def set_image(self, image: np.ndarray) -> None:
        """Encode the picture (S, S, 3) in [0, 1] that the following prompts refer to."""
        pixels = (cv2.resize(image, (self.size,) * 2, interpolation=cv2.INTER_CUBIC) - MEAN) / STD
        self._embeddings = self.network.get_image_embeddings(torch.from_numpy(pixels).float().permute(2, 0, 1)[None])

    def refine(self, rough: np.ndarray, outside: np.ndarray, count: int = 5) -> np.ndarray:
        """Return the mask (S, S) of 0 and 1 that is most like a rough one; with ``count`` 0, what its box holds.

        The prompts are the rough mask's box, ``count`` points in it, and points ``outside`` (K, 2) of it.
        """
        is_inside = rough > 0.5
        zoom = self.size / len(rough)
        if not is_inside.any():
            return 0 * rough
        left, top, width, height = cv2.boundingRect(is_inside.view(np.uint8))
        inside = spread_points(is_inside, count)
        points = {
            "input_points": torch.tensor(zoom * np.concatenate([inside, outside]))[None, None].float(),
            "input_labels": torch.tensor([[[1] * len(inside) + [0] * len(outside)]]),
        }
        box = {"input_boxes": zoom * torch.tensor([[[left, top, left + width, top + height]]])}
        prompts = points | box | {"multimask_output": False}, points
        logits = torch.cat([self.network(image_embeddings=self._embeddings, **one).pred_masks[0, 0] for one in prompts])
        masks = np.stack([cv2.resize(one, rough.shape, interpolation=cv2.INTER_CUBIC) > 0 for one in logits.numpy()])
        overlaps = (masks & is_inside).sum((1, 2)) / (masks | is_inside).sum((1, 2))
        return cv2.medianBlur(masks[overlaps.argmax() if count else 0].astype(np.float32), 5)


def spread_points(mask: np.ndarray, count: int) -> np.ndarray:
    """Return ``count`` points (K, 2) that are deep within a bool mask and far from each other; none if it is empty."""
    depth = cv2.distanceTransform(np.pad(mask, 1).view(np.uint8), cv2.DIST_L2, 3)[1:-1, 1:-1]
    rows, columns = np.indices(mask.shape)
    distance = np.full(mask.shape, len(mask))
    points = []
    for _ in range(count if mask.any() else 0):
        y, x = np.unravel_index((depth**2 * distance).argmax(), mask.shape)
        distance = np.minimum(distance, np.hypot(columns - x, rows - y))
        points.append([x, y])
    return np.array(points, float).reshape(-1, 2)
