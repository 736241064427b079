"""The training targets of the five styles: a generated face, repainted with the help of its mesh.

Each target starts from the style's frame filter, and adds what belongs to the face: eyes, make-up, shading, decay.
Images are (S, S, 3) float32 RGB in [0, 1], masks (S, S) float32, and lengths are eye distances.
"""

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from functools import cached_property

import cv2
import numpy as np

from tempcons.compositing.image_ops import blur, ramp
from tempcons.compositing.styles.caricature import Warp, reshape
from tempcons.compositing.styles.finish import CROP_PX, EYE, FINISHES
from tempcons.compositing.styles.frame_filters import flatten, luma
from tempcons.faces import mesh
from tempcons.faces.head import Head
from tempcons.faces.head_tracking import HeadTracker, find_mesh, trained_parser
from tempcons.faces.raster import fill_polygon, silhouette
from tempcons.faces.template import load_template
from tempcons.video.buffer import RgbBuffer

Colour = Sequence[float] | np.ndarray
# Eyes, tip of the nose and corners of the mouth in an aligned crop, as fractions of its side.
LANDMARKS = np.array([[0.377, 0.469], [0.623, 0.469], [0.5, 0.613], [0.393, 0.725], [0.611, 0.725]])
BROW_OUTLINE = np.array([70, 63, 105, 66, 107, 55, 65, 52, 53, 46])  # on the image's left
EYES = mesh.LEFT_EYE, mesh.RIGHT_EYE


def estimate_head(crop: np.ndarray) -> Head:
    """Estimate mesh and masks of an aligned face (S, S, 3) uint8."""
    tracker = HeadTracker(trained_parser(), fps=25.0, lag=0)
    [head] = [*tracker.add(find_mesh(RgbBuffer(crop), LANDMARKS * len(crop))), *tracker.finish()]
    return head


@dataclass(frozen=True)
class Face:
    """An aligned face of ``CROP_PX`` px with its mesh (468, 3), and the masks that the targets are painted with."""

    photo: np.ndarray
    points: np.ndarray

    @cached_property
    def scale(self) -> float:
        """Pixels per eye distance."""
        return load_template().pose_of(self.points).scale

    def polygon(self, contour: np.ndarray, softness: float) -> np.ndarray:
        """Return the mask inside a contour of the mesh."""
        return blur(fill_polygon(self.points[contour], (CROP_PX, CROP_PX)), softness * self.scale)

    def spots(self, indices: Sequence[int], width: float, height: float) -> np.ndarray:
        """Return Gaussian spots around the mean of some points of the mesh, and around its mirror image."""
        spots = []
        for side in (indices, load_template().mirror[indices]):
            x, y = (np.arange(CROP_PX) - self.points[side, :2].mean(0)[:, None]) / self.scale
            spots.append(np.outer(np.exp(-((y / height) ** 2)), np.exp(-((x / width) ** 2))))
        return np.max(spots, axis=0).astype(np.float32)

    @cached_property
    def eyes(self) -> np.ndarray:
        # The mesh leaves a slit between closed lids.
        left, right = (
            self.polygon(eye, 0.008) * float(ramp(mesh.opening(self.points, eye), (0.012, 0.028))) for eye in EYES
        )
        return left + right

    @cached_property
    def brows(self) -> np.ndarray:
        return self.polygon(BROW_OUTLINE, 0.02) + self.polygon(load_template().mirror[BROW_OUTLINE], 0.02)

    @cached_property
    def lips(self) -> np.ndarray:
        return (self.polygon(mesh.OUTER_LIPS, 0.012) - self.polygon(mesh.INNER_LIPS, 0.008)).clip(0)

    @cached_property
    def nose(self) -> np.ndarray:
        return (1.3 * self.spots([64, 98, 1], 0.24, 0.18)).clip(0, 1)

    @cached_property
    def outline(self) -> np.ndarray:
        return ramp(blur(silhouette(self.points, (CROP_PX, CROP_PX)), 0.08 * self.scale), (0.4, 1.0))

    @cached_property
    def skin(self) -> np.ndarray:
        features = self.eyes + self.brows + self.polygon(mesh.OUTER_LIPS, 0.01)
        return self.outline * (1 - 2 * blur(features, 0.025 * self.scale)).clip(0)

    @cached_property
    def brightness(self) -> float:
        """Mean brightness of the skin."""
        return float(np.average(luma(self.photo), weights=self.skin))

    def iris_distance(self, width: float = 1.0, height: float = 1.0) -> np.ndarray:
        """Return the distance (S, S) from the nearer pupil, in radii of an iris that is scaled by these factors."""
        radius, distances = 0.097 * self.scale, []
        y, x = np.indices((CROP_PX, CROP_PX), np.float32)
        for eye, inwards in zip(EYES, (1, -1), strict=True):
            inside = self.polygon(eye, 0.005) + 1e-12
            darkness = blur(inside * (np.average(luma(self.photo), weights=inside) - luma(self.photo)), radius / 2)
            weights = darkness.clip(0) ** 4 + 1e-20 * inside
            row = self.points[eye, 1].mean() - 0.15 * radius  # the upper lid covers more of an iris than the lower
            column = np.average(x, weights=weights) + 0.26 * inwards * radius  # lashes darken the outer side
            middle = self.points[eye, 0].mean()  # a better guess where the eye is too narrow to show its iris
            column = middle + ramp(mesh.opening(self.points, eye), (0.02, 0.04)) * (column - middle)
            distances.append(np.hypot((x - column) / width, (y - row) / height) / radius)
        return np.min(distances, axis=0).astype(np.float32)


def mix(image: np.ndarray, other: Colour, mask: np.ndarray) -> np.ndarray:
    """Blend another image or a colour into an image."""
    return image + mask[..., None] * (np.asarray(other, np.float32) - image)


def multiply(image: np.ndarray, factors: Colour, mask: np.ndarray) -> np.ndarray:
    """Scale the channels of an image inside a mask, which keeps the person's own tone and light."""
    return mix(image, image * np.asarray(factors, np.float32), mask)


def smooth_skin(image: np.ndarray, face: Face, amount: float) -> np.ndarray:
    """Remove pores and wrinkles; eyes, brows, nose and mouth keep their detail."""
    return mix(image, flatten(flatten(image, 7, 0.26), 4, 0.12), amount * face.skin * (1 - face.nose))


def paint_eyes(image: np.ndarray, face: Face, iris: Colour | None, size: tuple[float, float]) -> np.ndarray:
    """Paint clean eyeballs.

    Args:
        iris: its colour; None keeps the person's own.
        size: its relative width and height; a flat iris becomes round when the eye is stretched.
    """
    distance = face.iris_distance(*size)
    if iris is None:
        own = np.average(face.photo, (0, 1), face.eyes * np.exp(-(((distance - 0.6) / 0.2) ** 2)) + 1e-9)
        iris = (own.mean() + 1.8 * (own - own.mean())).clip(0.02) / (own.mean() + 0.02) * (0.24 + 0.7 * own.mean())
    exposure = min(1.0, 0.5 + face.brightness)
    lid_shadow = 0.5 + 0.5 * blur(np.roll(face.eyes, round(0.03 * face.scale), axis=0), 0.02 * face.scale)
    ball = mix(np.full_like(image, (0.97, 0.95, 0.95)), iris, 1 - ramp(distance, (0.94, 1.04)))
    ball = multiply(ball, (0.25, 0.25, 0.25), np.exp(-(((distance - 0.95) / 0.16) ** 2)))
    ball = mix(ball, (0.02, 0.02, 0.03), 1 - ramp(distance, (0.4, 0.52))) * lid_shadow[..., None]
    glint = np.roll(distance, (-round(0.015 * face.scale), round(0.035 * face.scale)), axis=(0, 1))
    return mix(image, exposure * mix(ball, (1, 1, 1), 1 - ramp(glint, (0.14, 0.26))), face.eyes)


def line_lids(image: np.ndarray, face: Face, width: float, wing: float) -> np.ndarray:
    """Draw a dark line along the upper lids, which widens outwards and ends in a wing of length ``wing``."""
    for eye, outwards in zip(EYES, (-1, 1), strict=True):
        lid = face.points[eye[:9], :2]  # from the outer corner to the inner one
        upper = lid - np.outer(np.linspace(1.3, 0.3, len(lid)), [0, width * face.scale])
        tip = lid[0] + face.scale * wing * np.array([outwards, -0.6])
        line = fill_polygon(np.vstack([tip, upper[1:], lid[::-1]]), (CROP_PX, CROP_PX))
        image = multiply(image, (0.14, 0.11, 0.12), blur(line, 0.7))
    return image


def sketch(face: Face) -> np.ndarray:
    """Draw the face in pencil, with more weight on eyes, brows and lips."""
    image = FINISHES["sketch"].filter(line_lids(smooth_skin(face.photo, face, 0.2), face, 0.02, 0.02), 1.0)
    darkness = 1 - ramp(luma(face.photo) / face.brightness, (0.3, 1.05))
    return multiply(image, (0.4, 0.4, 0.4), darkness * (face.eyes + 0.7 * face.brows + 0.5 * face.lips).clip(0, 1))


def pixar(face: Face) -> np.ndarray:
    """Paint smooth, glossy skin with warm cheeks and nose, bold brows, and large clear eyes."""
    image = smooth_skin(FINISHES["pixar"].filter(face.photo, 1.0), face, 1.0)
    image = multiply(image, (1.03, 0.92, 0.9), np.maximum(face.spots([50, 205], 0.3, 0.25), face.spots([4], 0.2, 0.2)))
    gloss = face.spots([4], 0.07, 0.06) + 0.6 * face.spots([101, 50], 0.2, 0.13) + 0.5 * face.spots([151], 0.5, 0.25)
    image = multiply(image, (1.12, 1.19, 1.22), gloss)
    image = multiply(image, (0.62, 0.58, 0.58), face.brows)
    image = line_lids(paint_eyes(image, face, None, (1.17, 0.86)), face, 0.018, 0.01)
    return reshape(image, face.points, [Warp(EYE, (0.36, 0.26), zoom=(1.1, 1.3), paired=True)])


def princess(face: Face) -> np.ndarray:
    """Paint flawless skin, blush, lipstick, eye shadow, winged lashes, and large clear eyes."""
    image = smooth_skin(FINISHES["princess"].filter(face.photo, 1.0), face, 1.0)
    image = multiply(image, (1.04, 0.85, 0.92), face.spots([50, 205], 0.3, 0.22))
    image = multiply(image, (0.88, 0.66, 0.98), face.spots([27, 29], 0.27, 0.11))
    image = multiply(multiply(image, (1.08, 0.48, 0.72), face.lips), (0.62, 0.56, 0.56), face.brows)
    image = line_lids(paint_eyes(image, face, None, (1.2, 0.94)), face, 0.04, 0.11)
    return reshape(image, face.points, [Warp(EYE, (0.36, 0.26), zoom=(1.1, 1.25), paired=True)])


def elf(face: Face) -> np.ndarray:
    """Paint luminous skin, high cheekbones, and emerald eyes with green shadow."""
    image = smooth_skin(FINISHES["elf"].filter(face.photo, 1.0), face, 0.7)
    image = multiply(image, (1.12, 1.16, 1.16), face.spots([117, 118], 0.26, 0.13) + face.spots([197], 0.07, 0.35))
    image = multiply(image, (0.86, 0.78, 0.8), face.skin * face.spots([187, 207], 0.22, 0.2))
    image = multiply(image, (0.58, 0.82, 0.68), face.spots([29, 30, 160], 0.27, 0.13))
    image = multiply(multiply(image, (0.98, 0.82, 0.88), face.lips), (0.7, 0.68, 0.66), face.brows)
    return line_lids(paint_eyes(image, face, (0.15, 0.85, 0.5), (1.05, 1.05)), face, 0.024, 0.1)


def zombie(face: Face) -> np.ndarray:
    """Paint grey-green skin with deep creases, sunken sockets, hollow cheeks, clouded eyes and a bloody mouth."""
    image = FINISHES["zombie"].filter(face.photo, 1.0)
    creases = (blur(luma(face.photo), 9) - blur(luma(face.photo), 1.2)) / (face.brightness + 0.05)
    image = multiply(image, (0.5, 0.42, 0.4), face.skin * (5 * creases).clip(0, 1))
    image = multiply(image, (0.5, 0.5, 0.48), face.outline * face.spots([187, 207], 0.22, 0.33))
    image = multiply(image, (0.26, 0.15, 0.18), (1.5 * face.spots([159, 145, 23], 0.36, 0.28)).clip(0, 1))
    image = multiply(image, (0.55, 0.4, 0.4), face.spots([2, 1], 0.2, 0.12))
    image = multiply(image, (0.72, 0.3, 0.3), face.polygon(mesh.OUTER_LIPS, 0.1))
    image = multiply(image, (0.55, 0.35, 0.38), face.lips)
    image = multiply(image, (1.1, 1.9, 1.3), face.polygon(mesh.INNER_LIPS, 0.008))  # yellow teeth
    distance = face.iris_distance()
    ball = mix(np.full_like(image, (0.85, 0.88, 0.8)), (0.62, 0.42, 0.36), ramp(distance, (0.8, 1.8)))
    ball = multiply(ball, (0.5, 0.55, 0.55), np.exp(-(((distance - 0.95) / 0.15) ** 2)) + np.exp(-(distance**2) / 0.05))
    return mix(image, min(1.0, 0.55 + face.brightness) * ball, ramp(blur(face.eyes, 1.5), (0.3, 0.95)))


TARGETS: dict[str, Callable[[Face], np.ndarray]] = {
    "sketch": sketch,
    "pixar": pixar,
    "princess": princess,
    "elf": elf,
    "zombie": zombie,
}


def paint_target(style: str, photo: np.ndarray, points: np.ndarray) -> np.ndarray:
    """Return the target of a style for a face with a mesh (468, 3); both images are (512, 512, 3) uint8."""
    return cv2.convertScaleAbs(TARGETS[style](Face(photo * np.float32(1 / 255), points)).clip(0, 1), alpha=255)
