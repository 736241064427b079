"""A painted picture, registered to its frame and head: the paint that is kept, and the paint that is left out."""

from dataclasses import dataclass
from functools import cached_property
from typing import NamedTuple

import cv2
import numpy as np

from tempcons.base.arrays import channel_max
from tempcons.compositing.image_ops import connected_to, grown
from tempcons.compositing.layers.surface import project_chart
from tempcons.compositing.viewport import Viewport
from tempcons.faces import mesh
from tempcons.faces.head import Head
from tempcons.faces.raster import fill_polygon, silhouette
from tempcons.faces.template import append_rings
from tempcons.studio.filters.paint import Paint
from tempcons.studio.keyframes.extraction import PaintFilm, extract, fit_colours, recolour
from tempcons.studio.keyframes.likeness import Likeness, measure_likeness
from tempcons.studio.keyframes.picture import Picture, grid_matrix
from tempcons.studio.keyframes.redrawing import undo_redrawing
from tempcons.studio.keyframes.separation import GAP, MIN_WIDTH, STRONG, Separation
from tempcons.tools.registration import align, homogeneous
from tempcons.video.buffer import RgbBuffer

EYES_PX = 160  # images are downscaled as long as the eye distance stays above this
OVERVIEW_PX = 640  # the whole frame is compared at about this longer side
MARGIN = 0.6  # the face's patch extends this many eye distances beyond the mesh's rings, for measuring the noise
MIN_PAINT_CHANGE = 4.0  # change of intensity that counts as paint
PORTRAIT_PX = 2048  # longest side at which the edit beyond the face is kept


class FramePatch(NamedTuple):
    """A part of a frame, on the grid of a viewport; images are (h, w, 3) float32."""

    view: Viewport
    frame: np.ndarray
    picture: np.ndarray  # the picture, mapped to the frame's colours
    film: PaintFilm

    @property
    def change(self) -> np.ndarray:
        """The change of intensity (h, w) that the paint causes."""
        return channel_max(np.abs(self.film.over(self.frame) - self.frame))


@dataclass(frozen=True)
class Keyframe:
    """One painted picture and one head in it."""

    picture: Picture
    to_frame: np.ndarray  # (2, 3) affine map from the picture's pixels to the frame's
    frame: RgbBuffer
    head: Head
    others: tuple[Head, ...] = ()  # the other heads in the frame

    @cached_property
    def face(self) -> FramePatch:
        """The patch around the head, with at least the resolution of the UV chart."""
        scale = self.head.pose.scale
        view = Viewport.around(append_rings(self.head.points), self.frame.size, MARGIN * scale)
        view = _with_step(view, int(scale // EYES_PX))
        to_frame = self.to_frame
        if not self.picture.is_layer:  # an image model may have moved the head relative to the background
            picture, inside = self.picture.on_grid(to_frame, view)
            picture = np.dstack([picture.astype(np.uint8), np.uint8(255) * inside])
            to_grid = grid_matrix(view)
            correction = np.linalg.inv(to_grid) @ align(picture, self.frame.read(view.slices, view.step)) @ to_grid
            to_frame = correction[:2] @ homogeneous(to_frame)
        frame, picture, inside = self._register(view, to_frame)
        if self.picture.is_layer:
            return FramePatch(view, frame, picture, PaintFilm.of_layer(self.picture.on_grid(to_frame, view)[0]))
        film = extract(picture, frame, scale / view.step, inside)
        lips, shadow = np.dsplit(view.from_view(self.separation.own_lips, self._whole), 2)
        film = PaintFilm((1 - lips) * film.transmission + lips - shadow, (1 - lips) * film.colour)
        return FramePatch(view, frame, picture, film)

    @cached_property
    def separation(self) -> Separation:
        """The parts of the edit, in the whole frame."""
        view = self._whole
        frame, picture, _ = self._register(view, self.to_frame)
        points = view.local(self.head.points)
        scale = self.head.pose.scale / view.step
        skin = project_chart(self.head, append_rings(self.head.points), view)[2] > 0.5
        skin &= silhouette(view.local(_with_forehead(self.head)), view.grid) > 0
        skin |= silhouette(points, view.grid) > 0
        others = tuple(view.local(other.points) for other in self.others)
        return Separation(picture, frame, points, scale, grown(skin, MIN_WIDTH * scale / 2), others)

    @cached_property
    def skin(self) -> np.ndarray:
        """The mask (h, w) in [0, 1], on the patch ``face``, of the paint that goes on the mesh."""
        weight = self.face.view.from_view(self.separation.on_mesh, self._whole)
        return project_chart(self.head, append_rings(self.head.points), self.face.view, Paint.lip_inset)[2] * weight

    @property
    def painted_area(self) -> float:
        """The area of painted skin, in squared eye distances."""
        pixel_area = (self.face.view.step / self.head.pose.scale) ** 2
        return float(self.skin[self.face.change > MIN_PAINT_CHANGE].sum() * pixel_area)

    @property
    def likeness(self) -> Likeness:
        """The likeness of the picture's face to the frame's."""
        patch = self.face
        scale = self.head.pose.scale / self.face.view.step
        return measure_likeness(patch.picture, patch.frame, patch.view.local(self.head.points), scale)

    def left_out(self, others: list[Keyframe]) -> list[str]:
        """Describe the edits that are neither on this person nor on those of ``others``, largest first."""
        parts = self.separation
        background = parts.background & parts.changed
        for other in others:
            background &= self._whole.from_view(other.separation.background.view(np.uint8), other._whole) > 0
        inside = np.zeros_like(background)
        for index in np.flatnonzero(~parts.covered):
            inside |= fill_polygon(parts.points[mesh.OPENINGS[index]], inside.shape) > 0.99
        inside &= (parts.change > STRONG) & ~connected_to(parts.changed, ~parts.grown(inside, GAP))
        return self.describe(background, "in the background") + self.describe(inside, "in the eyes or the mouth")

    def overlays(self) -> list[str]:
        """Describe the edits that run from the person into the background, unless most of the background is new."""
        parts = self.separation
        if (beyond := parts.background & parts.changed).sum() > 0.5 * (np.maximum(*parts.people) < 0.4).sum():
            return []
        touching = [region for region in parts.regions if (parts.grown(region, 2 * GAP) & beyond).any()]
        return [location for region in touching for location in self.describe(region, "on the body")[:1]]

    def describe(self, mask: np.ndarray, place: str) -> list[str]:
        """Say where the marks in a bool mask of ``separation`` are, largest first."""
        width = MIN_WIDTH * self.separation.scale
        count, labels = cv2.connectedComponents(grown(mask, 4 * width).view(np.uint8))  # merge nearby strokes
        areas = np.bincount(labels[mask], minlength=count)
        locations = []
        for label in np.argsort(-areas)[: (areas > max(width**2, 4)).sum()]:
            centre = np.argwhere(mask & (labels == label)).mean(0)[::-1] * self._whole.step
            locations.append(f"{place} at x={centre[0]:.0f}, y={centre[1]:.0f}")
        return locations

    def release(self) -> None:
        """Free the images of the whole frame, which take some hundred MB, once the sprites are baked."""
        vars(self).pop("separation", None)

    @property
    def _whole(self) -> Viewport:
        step = max(int(self.head.pose.scale // EYES_PX), -(-max(self.frame.size) // PORTRAIT_PX))
        return _with_step(Viewport(0, 0, self.frame.size), step)

    @cached_property
    def _colour_matrix(self) -> np.ndarray:
        view = _with_step(Viewport(0, 0, self.frame.size), max(self.frame.size) // OVERVIEW_PX)
        picture, inside = self.picture.on_grid(self.to_frame, view)
        is_face = silhouette(view.local(self.head.points), view.grid) > 0
        return fit_colours(picture, self.frame.read(view.slices, view.step).astype(np.float32), is_face, inside)

    def _register(self, view: Viewport, to_frame: np.ndarray) -> tuple[np.ndarray, np.ndarray, np.ndarray]:
        """Return the frame, the picture in the frame's geometry and colours, and a mask of what the picture shows."""
        frame = self.frame.read(view.slices, view.step).astype(np.float32)
        picture, inside = self.picture.on_grid(to_frame, view)
        if self.picture.is_layer:
            return frame, PaintFilm.of_layer(picture).over(frame).clip(0, 255), inside
        picture = np.where(inside[..., None], recolour(picture, self._colour_matrix), frame)
        picture = undo_redrawing(picture, frame, view.local(self.head.points), self.head.pose.scale / view.step)
        return frame, picture, inside


def _with_forehead(head: Head) -> np.ndarray:
    """Return the mesh with the upper part of its first ring, which reaches the hairline."""
    ring = append_rings(head.points)[mesh.POINTS : mesh.POINTS + len(mesh.OUTLINE)]
    is_upper = head.pose.to_head(head.points[mesh.OUTLINE])[:, 1] < 0
    return np.concatenate([head.points, ring[is_upper]])


def _with_step(view: Viewport, step: int) -> Viewport:
    """Return the viewport with a step of at least 1, cropped to a multiple of that step."""
    step = int(np.clip(step, 1, min(view.size)))
    return Viewport(view.left, view.top, (view.size[0] // step * step, view.size[1] // step * step), step)
