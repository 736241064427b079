"""Bake a picture that is restyled as a whole: its background, its people, and its analogy.

The analogy is a model, fitted to the frame and the picture, that restyles whatever the picture doesn't show.
"""

import cv2
import numpy as np

from tempcons.base.arrays import blur, channel_max
from tempcons.compositing.image_ops import distance_to, fill_holes, gray, grown, ramp
from tempcons.compositing.keyframe_flow import spread
from tempcons.faces import mesh
from tempcons.faces.head import Head
from tempcons.faces.raster import fill_polygon, silhouette
from tempcons.studio.filters.portrait.analogy import Analogy, View
from tempcons.studio.filters.portrait.drawn_face import DrawnFace
from tempcons.studio.filters.portrait.plate import Plate
from tempcons.studio.filters.portrait.restyled import Cel, Figure, Restyled
from tempcons.studio.filters.portrait.sprite import Sprite
from tempcons.studio.keyframes.redrawing import mesh_motion
from tempcons.studio.keyframes.restyled_matte import matte_people, segment_both
from tempcons.studio.keyframes.separation import EDGE

# Detail is what a blur of DETAIL_PX removes. It is compared within a Gaussian window of WINDOW_PX.
DETAIL_PX, WINDOW_PX = 3.0, 3.0
KEPT_RAMP = 0.5, 0.8  # over this range of the correlation, the picture starts to count as keeping the frame's detail
# How strongly ``spread`` smooths the detail's gain. A gain that varies within a strand of hair makes its edge ragged.
GAIN_STIFFNESS = 100.0
# The tolerance (see ``_tolerance``) is in intensities. It is at least NOISE, and grows by KEPT_TOLERANCE where the
# picture keeps the frame's detail. A part starts to count as redrawn as its tolerance rises through REDRAWN_RAMP.
NOISE, KEPT_TOLERANCE, REDRAWN_RAMP = 2.0, 4.0, (5.0, 8.0)
OPENING_WEIGHT = 10.0  # the weight of eyes and mouth in the fit of the face's colour map, relative to skin
RIDGE = 4.0  # pulls the face's colour map towards the identity, in squared intensities
# The face's colour map takes over from the analogy over this range of the analogy's error divided by the map's.
AFFINE_RAMP = 0.25, 0.35
# The picture's mesh is used if it lies within this many eye distances of the frame's, on average.
MAX_MESH_OFFSET = 0.12


def bake_restyled(picture: np.ndarray, is_shown: np.ndarray, view: View) -> Restyled:
    """Bake a picture (H, W, 3) float32 that is registered to a frame.

    Args:
        is_shown: (H, W) bool; the analogy fills in the rest, which the picture has cut off.
    """
    frame = view.pixels.astype(np.float32)
    scale = max((head.pose.scale for head in view.heads), default=1.0)
    old, new = segment_both(frame, picture, view.heads)
    gain, kept = _kept_detail(picture, frame, is_shown)
    analogy = Analogy.fit(view, picture, is_shown & ((old > 0.5) == (new > 0.5)), float(gain.mean()))
    rendered = analogy.render(view)
    picture = np.where(is_shown[..., None], picture, rendered)
    error = channel_max(np.abs(picture - rendered))
    tolerance = _tolerance(picture, frame, rendered)
    matte = matte_people(picture, old, new, error, ramp(tolerance, REDRAWN_RAMP), scale)
    images = frame, picture, np.dstack([gain, tolerance + KEPT_TOLERANCE * np.abs(gain)])

    def cel(source: np.ndarray, colours: np.ndarray, maps: np.ndarray, *masks: np.ndarray) -> Cel:
        colour = np.dstack([colours - (maps[..., 0] * gray(source))[..., None], maps[..., 0]])
        return Cel(colour, view.grid.downsample(source), view.grid.downsample(np.dstack([*masks, maps[..., 1]])))

    distances = [distance_to(silhouette(head.points, old.shape) > 0.5) / head.pose.scale for head in view.heads]
    people = []
    added = matte.added * (1 - kept)  # stray hair that the frame has too is no addition
    for head, distance in zip(view.heads, distances, strict=True):
        is_nearest = grown(distance == np.min(distances, 0), EDGE * scale)
        uncovered = np.zeros(3, bool)
        opacity = matte.opacity * is_nearest
        sprite = Sprite(opacity, np.zeros(2), head.points, uncovered, head.light, white=255, softness=0, on_body=True)
        person = cel(*images, (old > 0.5) & is_nearest, added)
        face = DrawnFace(head.points, _drawn_mesh(picture, frame, head), *_colour_map(picture, frame, error, head))
        people.append(Figure(person, sprite, face))
    filled = (fill_holes(image, matte.is_free.astype(np.float32)) for image in images)
    background = cel(*filled, matte.is_free, 0 * matte.added)
    return Restyled(Plate.of(view.pixels, matte.is_free), background, tuple(people), analogy)


def _tolerance(picture: np.ndarray, frame: np.ndarray, rendered: np.ndarray) -> np.ndarray:
    """Return the change (H, W) of the source up to which the warped picture is likely to be better than the analogy.

    The analogy's error is known, and a style amplifies a change as much as it does the source's contrast.
    """
    error, new, old = (
        blur(channel_max(np.abs(difference)), 6 * WINDOW_PX)
        for difference in (picture - rendered, rendered - blur(rendered, DETAIL_PX), frame - blur(frame, DETAIL_PX))
    )
    return NOISE + error * np.minimum((old + 2) / (new + 2), 1)


def _kept_detail(picture: np.ndarray, frame: np.ndarray, is_shown: np.ndarray) -> tuple[np.ndarray, np.ndarray]:
    """Regress the detail of the picture's brightness on the frame's.

    Returns:
        (H, W) each: a smooth slope, which is 0 where the picture is redrawn; the weight of single edges that are kept.
    """
    new = blur(gray(picture), 0.7) - blur(gray(picture), DETAIL_PX)
    old = blur(gray(frame), 0.7) - blur(gray(frame), DETAIL_PX)
    covariance = blur(new * old, WINDOW_PX) + 0.001
    new_variance = blur(new**2, WINDOW_PX) + 0.001
    variance = blur(old**2, WINDOW_PX) + 0.001
    values = np.dstack([(covariance / variance).clip(-3, 3), np.abs(covariance) / np.sqrt(variance * new_variance)])
    evidence = (is_shown * variance + 1e-3) / (variance + 4)
    overall = np.tensordot(evidence, values, 2) / evidence.sum()
    slope, correlation = cv2.split(spread(values - overall, evidence, GAIN_STIFFNESS) + overall)
    return slope * ramp(correlation, KEPT_RAMP), evidence * ramp(values[..., 1], KEPT_RAMP)


def _colour_map(picture: np.ndarray, frame: np.ndarray, error: np.ndarray, head: Head) -> tuple[np.ndarray, float]:
    """Fit the affine map (3, 4) of the face's colours; return it, and its weight against the analogy.

    A keyframe shows few teeth or none, so the analogy takes them for lips. The map is fitted to skin, eyes and what
    the mouth shows. It gives way if the analogy's ``error`` (H, W) on the face is far lower, as with lines.
    """
    face = silhouette(head.points, error.shape)
    lips = fill_polygon(head.points[mesh.OUTER_LIPS], error.shape)
    mouth, *eyes = (fill_polygon(head.points[contour], error.shape) for contour in mesh.OPENINGS)
    brightness = gray(frame) / (np.average(gray(frame), weights=face + 1e-9) + 1)
    iris = sum(eyes) * (1 - ramp(brightness, (0.6, 0.9)))  # the iris must not tint other dark parts
    picture = picture + iris[..., None] * (gray(picture)[..., None] - picture)
    weights = (face * (1 - lips) + OPENING_WEIGHT * (mouth + sum(eyes)))[face > 0] + 1e-6
    colours = np.column_stack([frame[face > 0] - 128, np.full(len(weights), 128)]).astype(np.float64)
    weighted = colours.T * (weights / (weights.sum() + 1e-6))
    change = (picture - frame)[face > 0]
    matrix = np.linalg.solve(weighted @ colours + RIDGE * np.eye(4), weighted @ change)
    ratio = (weights @ error[face > 0] + 1) / (weights @ np.abs(colours @ matrix - change).max(1) + 1)
    offset = 128 * (matrix[3] - matrix[:3].sum(0))
    return np.column_stack([np.eye(3) + matrix[:3].T, offset]), float(ramp(ratio, AFFINE_RAMP))


def _drawn_mesh(picture: np.ndarray, frame: np.ndarray, head: Head) -> np.ndarray:
    """Return the mesh (468, 3) of the face as it is drawn; the frame's own where the network fails on the style."""
    motion = mesh_motion(picture, frame, head.points)
    fits = np.linalg.norm(motion[:, :2], axis=1).mean() < MAX_MESH_OFFSET * head.pose.scale
    return head.points + fits * motion
