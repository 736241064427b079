"""An image analogy: it predicts the restyled colour of pixels that the keyframe doesn't show, from their surroundings.

A small perceptron is fitted to one pair: the keyframe's source, and the user's restyled picture of it. Unlike a search
for patches, the perceptron is continuous, so its result is as steady as the video.

Sources: Hertzmann et al., "Image Analogies", 2001; Texler et al., "Interactive Video Stylization Using Few-Shot
Patch-Based Training", 2020.
"""

from collections.abc import Sequence
from dataclasses import dataclass
from itertools import chain, pairwise
from typing import NamedTuple

import cv2
import numpy as np

from tempcons.base.arrays import blur, pixel_grid
from tempcons.compositing.layer import Arrays, Bounds
from tempcons.compositing.viewport import Viewport
from tempcons.faces import mesh
from tempcons.faces.head import Head
from tempcons.faces.raster import fill_polygon, silhouette

SIGMAS = 0.8, 1.6, 3.2  # sigmas in px of the blurs that describe a pixel's neighbourhood
HIDDEN = 48, 32  # widths of the perceptron's hidden layers
SAMPLES, STEPS, BATCH, RATE, DECAY = 200_000, 1500, 1024, 8e-3, 0.02
# Standard deviations of the noise that is added to the context features in training. The perceptron must rely on them
# only roughly, because content moves away from its position in the keyframe, and because masks jitter.
JITTER = np.array([0.16, 0.16, 0.25, 0.15, 0.1, 0.1], np.float32)
# The number of context features: x and y in the keyframe, and four masks (person, face, lips, eye and mouth openings).
CONTEXT = 6
# There are five detail features: three frequency bands of the brightness, and two gradients. Their values are
# compressed above DETAIL_CONTRAST.
DETAILS, DETAIL_CONTRAST = 5, 0.05
FEATURES = CONTEXT + 6 + DETAILS  # the other six features are the pixel's colour and the local mean colour
OPPONENT = np.array([[1 / 3, 1 / 3, 1 / 3, -128], [3, -3, 0, 0], [1.5, 1.5, -3, 0]]) / 128
SHAPES = list(pairwise([FEATURES, *HIDDEN, 3]))
MAX_WEIGHT = 1000
CHUNK = 2048  # pixels that are evaluated at once; this many fit into the processor's cache


class View(NamedTuple):
    """A frame at the keyframes' size."""

    pixels: np.ndarray  # (H, W, 3) uint8
    grid: Viewport  # a coarse grid over the whole frame
    small: np.ndarray  # (h, w, 3) float32: the frame, reduced to the grid
    person: np.ndarray  # (h, w) probability that a sample shows a person
    heads: Sequence[Head]

    @property
    def positions(self) -> np.ndarray:
        """The pixel (h, w, 2) at each sample of the grid."""
        return (pixel_grid(self.grid.grid) + 0.5) * self.grid.step - 0.5


def _context(view: View, field: np.ndarray) -> list[np.ndarray]:
    """Return ``CONTEXT`` maps (h, w) of a frame; ``field`` holds each grid sample's position in the keyframe."""
    size = view.grid.grid
    masks = np.zeros((3, *view.grid.grid), np.float32)
    for points in (view.grid.local(head.points) for head in view.heads):
        masks[0] += silhouette(points, size)
        masks[1] += fill_polygon(points[mesh.OUTER_LIPS], size)
        masks[2] += sum(fill_polygon(points[contour], size) for contour in mesh.OPENINGS)
    places = 2 * np.clip(field, 0, np.array(view.grid.size[::-1], np.float32)) / max(view.grid.size) - 1
    return [*cv2.split(places), view.person, blur(masks[0], 3), blur(masks[1], 0.8), blur(masks[2], 0.6)]


def describe(view: View, field: np.ndarray, index: np.ndarray | slice) -> np.ndarray:
    """Return the features (N, FEATURES) of a frame's pixels at flat indices; ``field`` is as in :func:`_context`."""
    channels = cv2.split(cv2.transform(view.pixels.astype(np.float32), OPPONENT))
    greys = [channels[0], *(blur(channels[0], sigma) for sigma in SIGMAS)]
    maps = chain(
        map(view.grid.upsample, _context(view, field)),
        channels,
        (cv2.blur(channel, (9, 9)) for channel in channels),
        (fine - coarse for fine, coarse in pairwise(greys)),
        (cv2.magnitude(*(cv2.Sobel(grey, -1, x, 1 - x, scale=1 / 8) for x in (0, 1))) for grey in greys[1:3]),
    )
    features = np.stack([values.ravel()[index] for values in maps])
    detail = features[-DETAILS:]
    detail /= (np.abs(detail) + DETAIL_CONTRAST) / 2
    return features.T


@dataclass(frozen=True)
class Analogy:
    """A perceptron from the features of :func:`describe` to the picture's colour."""

    weights: list[np.ndarray]
    biases: list[np.ndarray]
    # The pixel's own brightness times this factor is added to the output, so that a style can preserve it exactly.
    gain: float

    @classmethod
    def fit(cls, view: View, picture: np.ndarray, is_alike: np.ndarray, gain: float) -> Analogy:
        """Fit to a frame and its picture (H, W, 3) float32, within a bool mask (H, W) where both show the same."""
        features = describe(view, view.positions, slice(None))
        colours = picture.reshape(-1, 3)
        # Sample edges and the face more often, because the analogy mostly renders those. The face's extra weight is
        # half that of the whole frame.
        face, lips, openings = features[:, 3:CONTEXT].T
        face_weight = 1 + face / (2 * face.mean() + 1e-3)
        importance = is_alike.ravel() * face_weight * (0.5 + features[:, -2] + lips + openings)
        random = np.random.default_rng(0)
        weights = [random.standard_normal(size, np.float32) / size[0] ** 0.5 for size in SHAPES]
        # Ignore the features that are constant in this frame, such as the hue of a grey one.
        weights[0] *= (features[::7].std(0) > 1e-3)[:, None]
        analogy = cls(weights, [np.zeros(size[1], np.float32) for size in SHAPES], gain)
        parameters = analogy.weights + analogy.biases
        moments = [np.zeros((2, *parameter.shape), np.float32) for parameter in parameters]
        chances = importance.astype(np.float64) + 1e-9
        sampled = random.choice(len(features), SAMPLES, p=chances / chances.sum())
        features = np.ascontiguousarray(features[sampled])
        targets = colours[sampled] / np.float32(128) - 1
        for step, batch in enumerate(random.integers(SAMPLES, size=(STEPS, BATCH)), 1):
            inputs = np.take(features, batch, 0)
            inputs[:, :CONTEXT] += JITTER * random.standard_normal((BATCH, CONTEXT), np.float32)
            gradients = analogy._gradients(inputs, np.take(targets, batch, 0))
            rate = RATE * min(step / 50, 1 - step / STEPS)
            for parameter, gradient, (mean, square) in zip(parameters, gradients, moments, strict=True):  # AdamW
                mean += 0.1 * (gradient - mean)
                square += max(0.01, 1 / step) * (gradient**2 - square)
                parameter -= rate * (mean / (np.sqrt(square) + 1e-8) + DECAY * parameter)
        return analogy

    def __call__(self, features: np.ndarray) -> np.ndarray:
        """Return the intensities (N, 3) for features (N, F)."""
        chunks = np.array_split(features, 1 + len(features) // CHUNK)
        return 128 * (np.concatenate([self._activations(chunk)[-1] for chunk in chunks]).clip(-1, 1) + 1)

    def render(self, view: View) -> np.ndarray:
        """Return a whole frame (H, W, 3) float32."""
        return self(describe(view, view.positions, slice(None))).reshape(view.pixels.shape)

    def to_arrays(self) -> Arrays:
        """Return what a filter file holds: each layer's weights, with its biases as the last row."""
        layers = enumerate(zip(self.weights, self.biases, strict=True))
        return {"gain": np.array([self.gain])} | {f"weights.{index}": np.vstack(layer) for index, layer in layers}

    @classmethod
    def from_arrays(cls, arrays: Arrays) -> Analogy:
        """Invert :meth:`to_arrays`; raise ValueError or KeyError if arrays are wrong or missing."""
        layers = [
            Bounds(-MAX_WEIGHT, MAX_WEIGHT, (inputs + 1, outputs)).read(arrays, f"weights.{index}").astype(np.float32)
            for index, (inputs, outputs) in enumerate(SHAPES)
        ]
        gain = Bounds(-MAX_WEIGHT, MAX_WEIGHT).read(arrays, "gain").item()
        return cls([layer[:-1] for layer in layers], [layer[-1] for layer in layers], gain)

    def _activations(self, features: np.ndarray) -> list[np.ndarray]:
        values = [features]
        for weight, bias in zip(self.weights, self.biases, strict=True):
            result = values[-1] @ weight
            result += bias
            values.append(result if weight is self.weights[-1] else np.maximum(result, 0, out=result))
        values[-1] += self.gain * features[:, CONTEXT, None]
        return values

    def _gradients(self, features: np.ndarray, targets: np.ndarray) -> list[np.ndarray]:
        """Return the gradients of a smooth L1 loss, which chooses one of two colours where L2 would mix them."""
        *values, result = self._activations(features)
        error = (result - targets).clip(-0.03, 0.03)
        weights = list[np.ndarray]()
        biases = list[np.ndarray]()
        for value, weight in zip(values[::-1], self.weights[::-1], strict=True):
            weights.insert(0, value.T @ error)
            biases.insert(0, np.ones(len(error), np.float32) @ error)
            error = (error @ weight.T) * (value > 0) if value is not features else error
        return weights + biases
