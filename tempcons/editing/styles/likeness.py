"""Losses that keep a person recognisable, speaking and blinking while CLIP changes their style."""

from dataclasses import dataclass

import numpy as np
import torch
import torch.nn.functional as F
from kornia.color import rgb_to_grayscale
from kornia.filters import gaussian_blur2d
from torch import Tensor

from tempcons.base.arrays import blur
from tempcons.base.resample import Window
from tempcons.compositing.image_ops import grown
from tempcons.compositing.style_layer.frame_filter import CROP_PX
from tempcons.editing.styles.training import GRID_PERIOD, grid_loss
from tempcons.faces import mesh
from tempcons.faces.raster import fill_polygon
from tempcons.networks.mobile_stylegan import HEAD_SIZE

EYES_EXTENT = 0.1, 0.24  # half the height and half the width of the window around both eyes, as fractions of the side
EYE_RADII = 0.035, 0.06  # the vertical and horizontal radius of a closed eye with its lids, as fractions of the side
MOUTH_EXTENT, MOUTH_RADII = (0.1, 0.14), (0.04, 0.08)  # the same for the mouth
TONE_SIGMA = 1 / 32  # a change of colour that is smoother than this blur, as a fraction of the side, is no structure
FREE_CHANGE = 0.1  # a change of the log colour up to this is none either, so that lids can share the skin's style
BLACK = 0.1  # added before the logarithm of a colour in [0, 1], so that noise in the shadows counts little
GRID_AMPLITUDE, GRID_CELLS = 0.05, 8  # a grid is fainter than this on the [-1, 1] scale, and repeats this many times


@dataclass(frozen=True)
class FaceView:
    """A crop of a person's image, without and with a style."""

    before: Tensor  # (1, 3, h, w) in about [-1, 1]
    after: Tensor
    points: np.ndarray  # (468, 2) the mesh in the whole image, as fractions of its side
    crop: Window
    size: int  # the whole image's side in px

    def mask(self, contour: np.ndarray, margin: float = 0.0, softness: float = 0.004) -> Tensor:
        """Return the area (h, w) in a contour of the mesh, widened and blurred by fractions of the image's side."""
        area = fill_polygon(self.size * self.points[contour], (self.size, self.size))
        widened = grown(area > 0.5, margin * self.size).astype(np.float32)
        return torch.from_numpy(blur(widened, softness * self.size)[self.crop]).to(self.before)


def eye_region(points: np.ndarray) -> tuple[Window, Tensor]:
    """Return a window around both eyes of a mesh (468, 3) at ``CROP_PX``, and their mask in it, at ``HEAD_SIZE``."""
    eyes = np.array([points[eye, :2].mean(0) for eye in (mesh.LEFT_EYE, mesh.RIGHT_EYE)])
    return _region(eyes / CROP_PX, EYE_RADII, EYES_EXTENT)


def mouth_region(points: np.ndarray) -> tuple[Window, Tensor]:
    """Return the like of :func:`eye_region` for the mouth."""
    return _region(points[mesh.INNER_LIPS, :2].mean(0, keepdims=True) / CROP_PX, MOUTH_RADII, MOUTH_EXTENT)


def _region(centres: np.ndarray, radii: tuple[float, float], extent: tuple[float, float]) -> tuple[Window, Tensor]:
    axis = torch.arange(HEAD_SIZE) / HEAD_SIZE
    mask = torch.zeros(HEAD_SIZE, HEAD_SIZE)
    for x, y in centres:
        distance = ((axis[:, None] - y) / radii[0]) ** 2 + ((axis - x) / radii[1]) ** 2
        mask += torch.exp(-distance.square())
    centre = centres.mean(0)[::-1]
    corners = np.clip([centre - extent, centre + extent], 0, 1)
    (top, left), (bottom, right) = np.rint(HEAD_SIZE * corners).astype(int).tolist()
    window = slice(top, bottom), slice(left, right)
    return window, mask[window]


def log_colour(images: Tensor) -> Tensor:
    """Return the logarithm of images in [-1, 1], in which a change of the light is the same offset everywhere."""
    return (((images + 1) / 2).clamp_min(0) + BLACK).log()


def tone_loss(before: Tensor, after: Tensor, mask: Tensor) -> Tensor:
    """Return how much images (1, 3, H, W) change their brightness and lose contrast in a mask (H, W), in log units."""
    weights = mask / mask.sum()
    brightness = log_colour(rgb_to_grayscale(torch.cat([before, after])))[:, 0]
    means = (weights * brightness).sum((1, 2))
    variances = (weights * (brightness - means[:, None, None]).square()).sum((1, 2))
    contrasts = (variances + 1e-4).log() / 2
    return (means[1] - means[0]).abs() + F.relu(contrasts[0] - contrasts[1])


def structure_loss(before: Tensor, after: Tensor, mask: Tensor, size: int) -> Tensor:
    """Return the mean change in log colour within a mask (H, W), without its smooth part.

    ``before`` and ``after`` are crops (B, 3, H, W) of images of ``size`` px.
    """
    change = log_colour(after) - log_colour(before)
    excess = F.relu(high_pass(change, TONE_SIGMA * size).abs() - FREE_CHANGE)
    return (mask * excess).mean() / mask.mean()


def fine_grid_loss(change: Tensor, size: int) -> Tensor:
    """Return the amplitude of the faint, regular patterns in the change (B, 3, H, W) of an image of ``size`` px.

    Strong changes are clipped first. Otherwise the loss would also fade the style's lines.
    """
    period = GRID_PERIOD * size // HEAD_SIZE
    faint = GRID_AMPLITUDE * torch.tanh(high_pass(change, period / 4) / GRID_AMPLITUDE)
    return grid_loss(faint, period, GRID_CELLS)


def high_pass(images: Tensor, sigma: float) -> Tensor:
    """Subtract a Gaussian blur of ``sigma`` px from images (B, C, H, W)."""
    return images - gaussian_blur2d(images, 4 * round(sigma) + 1, (sigma, sigma), border_type="replicate")
