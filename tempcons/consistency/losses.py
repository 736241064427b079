"""The paper's masks and losses, one function each. L_r (Eq. 7) is imported, because pivotal tuning uses it too.

Equation numbers refer to Xu, AlBahar, Huang, "Temporally Consistent Semantic Video Editing", ECCV 2022. A pair is an
anchor frame and another frame i. The tensors of B pairs are stacked to (2B, ...), the B anchors first.

Where the paper uses LPIPS, the setting ``lambda_l1`` adds the mean absolute difference. LPIPS is insensitive to colour
and brightness, which would drift with a small generator (:class:`tempcons.consistency.flow_masks.RenderedPair`).
"""

import torch
from torch import Tensor

from tempcons.networks.training.losses import local_regularisation_loss as local_regularisation_loss


def masked_mean(values: Tensor, mask: Tensor) -> Tensor:
    """Average (B, 1, H, W) values over each sample's mask, then over the batch. An empty mask gives 0.

    Example:
        >>> import tempcons, torch
        >>> values, mask = torch.tensor([[[[1.0, 3.0, 50.0]]]]), torch.tensor([[[[1.0, 1.0, 0.0]]]])
        >>> round(tempcons.masked_mean(values, mask).item(), 3)
        2.0
    """
    dims = (1, 2, 3)
    return ((values * mask).sum(dims) / mask.sum(dims).clamp_min(1e-6)).mean()


def visibility_mask(error: Tensor, k: float = 10.0) -> Tensor:
    """M^vis = exp(-k eps) of a round-trip error in px. Source: Section 3.2; k = 10, the released code has 5."""
    return torch.exp(-k * error)


def difference_mask(distance_to_input: Tensor) -> Tensor:
    """M^PD: spatial LPIPS between a result and its aligned input frame, clamped to [0, 1]. Source: Section 3.2."""
    return distance_to_input.clamp(0, 1)


def fuse_masks(visible: Tensor, difference: Tensor | None) -> Tensor:
    """M = clamp(M^vis + M^PD, 0, 1). Out-of-domain there is no M^PD, so M = M^vis. Source: Section 3.2."""
    return visible if difference is None else (visible + difference).clamp(0, 1)


def photometric_loss(distance: Tensor, mask: Tensor) -> Tensor:
    """L_photo (Eq. 1): masked distance between each frame and the other frame of its pair, warped onto it.

    Args:
        distance: (2B, 1, H, W) spatial LPIPS of frames and warped frames.
        mask: (2B, 1, H, W) fused masks, 0 where the warp left the image.
    """
    # Eq. 1 sums both directions; the mean over 2B rows is half of that.
    return 2 * masked_mean(distance, mask)


def cycle_loss(error: Tensor, visible: Tensor | None = None) -> Tensor:
    """L_eps (Eq. 3, 5, 8): mean round-trip error (2B, 1, H, W) of the flow in px.

    The paper writes a norm over all pixels. Pixels that are occluded or leave the image have large errors that no edit
    can fix, so the released code weights the mean by ``visible``.
    """
    return 2 * (error.mean() if visible is None else masked_mean(error, visible.detach()))


def update_codes(codes: Tensor, residual: Tensor, alpha: float) -> Tensor:
    """W + alpha f(W) (Eq. 2)."""
    return codes + alpha * residual


def residual_loss(residual: Tensor) -> Tensor:
    """L_rf (Eq. 4): mean absolute value of the residuals f(W), (2B, L, D)."""
    return 2 * residual.abs().mean()


def outside_mask_loss(distance_to_input: Tensor, difference: Tensor, power: float = 1.0) -> Tensor:
    """L_M (Eq. 6): distance to the aligned input outside the edited region, weighted by (1 - M^PD)^p.

    This is a masked mean, as in the released code, so it doesn't depend on how much of the image is edited.
    """
    return 2 * masked_mean(distance_to_input, (1 - difference).pow(power))
