"""A training towards a text that keeps the colours of people's skin and eyes."""

from typing import Any

import torch.nn.functional as F
from torch import Tensor

from tempcons.editing.styles.from_text import VideoStyleTraining
from tempcons.editing.styles.likeness import TONE_SIGMA, FaceView, high_pass, log_colour
from tempcons.faces import mesh

EYE_MARGIN = 0.015  # a style enlarges the eyes by about this fraction of the image's side
LIP_MARGIN, LIP_FREEDOM = 0.01, 0.8  # with make-up, the tint of the lips counts less by this fraction
PINK = 0.3  # in pink lips, blue lies at most this fraction of the way from green to red
LAMBDA_COLD, LAMBDA_TINT = 0.5, 5.0
LAMBDA_IRIS, LAMBDA_LILAC = 1.0, 1.0  # the weights of the two further losses for a style with make-up


class OwnColoursTraining(VideoStyleTraining):
    """Keeps the colours of skin and eyes. CLIP would give everybody lilac shadows, a red nose and bluish eyes.

    Args:
        make_up: whether the lips may change their colour, except towards lilac. The eyes' colour is then held more
            firmly, because CLIP would paint them too.
    """

    def __init__(self, *arguments: Any, make_up: bool, **options: Any) -> None:
        super().__init__(*arguments, **options)
        self.make_up = make_up

    def likeness_loss(self, view: FaceView) -> Tensor:
        before, after = view.before, view.after
        eyes = view.mask(mesh.LEFT_EYE, EYE_MARGIN) + view.mask(mesh.RIGHT_EYE, EYE_MARGIN)
        skin = view.mask(mesh.OUTLINE)
        loss = super().likeness_loss(view) + LAMBDA_COLD * cold_loss(before, after, eyes)
        if self.make_up:
            lips = view.mask(mesh.OUTER_LIPS, LIP_MARGIN)
            skin = skin * (1 - LIP_FREEDOM * lips)
            loss = loss + LAMBDA_IRIS * tint_loss(before, after, eyes, view.size // 4)
            loss = loss + LAMBDA_LILAC * lilac_loss(before, after, lips)
        return loss + LAMBDA_TINT * tint_loss(before, after, skin, view.size)


def cold_loss(before: Tensor, after: Tensor, mask: Tensor) -> Tensor:
    """Return how much further green or blue exceeds red in ``after`` (B, 3, H, W), within a mask (H, W)."""
    old, new = (F.relu(image[:, 1:].amax(1) - image[:, 0]) for image in (before, after))
    return (mask * F.relu(new - old)).mean() / mask.mean()


def lilac_loss(before: Tensor, after: Tensor, mask: Tensor) -> Tensor:
    """Return how much further blue exceeds that of pink in ``after`` (B, 3, H, W), within a mask (H, W)."""
    old, new = (F.relu(image[:, 2] - image[:, 1].lerp(image[:, 0], PINK)) for image in (before, after))
    return (mask * F.relu(new - old)).mean() / mask.mean()


def tint_loss(before: Tensor, after: Tensor, mask: Tensor, size: int) -> Tensor:
    """Return the smooth change in log colour within a mask (H, W), apart from that of the brightness.

    ``before`` and ``after`` are crops (B, 3, H, W). The smoothing suits images of ``size`` px.
    """
    change = log_colour(after) - log_colour(before)
    tint = change - change.mean(1, keepdim=True)
    smooth = tint - high_pass(tint, TONE_SIGMA * size / 2)
    return (mask * smooth.abs()).mean() / mask.mean()
