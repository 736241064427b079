"""A painted picture, registered to its frame and head: the paint that is kept, and the paint that is left out."""

from dataclasses import dataclass
from functools import cached_property
from typing import NamedTuple

import cv2
import numpy as np

from tempcons.compositing.image_ops import disc
from tempcons.compositing.layers.surface import project_chart
from tempcons.compositing.viewport import Viewport
from tempcons.faces import mesh
from tempcons.faces.head import Head
from tempcons.faces.raster import fill_polygon, silhouette
from tempcons.faces.template import append_rings
from tempcons.painting.extraction import PaintFilm, extract, fit_colours, recolour
from tempcons.painting.likeness import Likeness, measure_likeness
from tempcons.painting.matching import align
from tempcons.painting.picture import Picture, grid_matrix
from tempcons.video.buffer import RgbBuffer

EYES_PX = 160  # images are downscaled as long as the eye distance stays above this
OVERVIEW_PX = 640  # the same for the longer side of the whole frame
MARGIN = 0.6  # eye distances around the mesh's rings; the noise is measured there too
MIN_PAINT_CHANGE = 4.0  # change of intensity that counts as paint
WARNING_CHANGE = 16.0  # paint outside the face causes a warning from this change of intensity
WARNING_WIDTH = 0.05  # and from this width, in eye distances


class Patch(NamedTuple):
    """A part of a frame, on the grid of a viewport; images are (h, w, 3) float32."""

    view: Viewport
    frame: np.ndarray
    picture: np.ndarray  # in the frame's colours
    film: PaintFilm

    @property
    def change(self) -> np.ndarray:
        """The change of intensity (h, w) that the paint causes."""
        return np.abs(self.film.over(self.frame) - self.frame).max(2)


@dataclass(frozen=True)
class Keyframe:
    """One painted picture and one head in it."""

    picture: Picture
    to_frame: np.ndarray  # (2, 3) affine map from the picture's pixels to the frame's
    frame: RgbBuffer
    head: Head

    @cached_property
    def face(self) -> Patch:
        """The patch around the head, with at least the resolution of the UV chart."""
        scale = self.head.pose.scale
        view = Viewport.around(append_rings(self.head.points), self.frame.size, MARGIN * scale)
        view, to_frame = _with_step(view, int(scale // EYES_PX)), self.to_frame
        if not self.picture.is_layer:  # an image model may have moved the head relative to the background
            picture, inside = self.picture.on_grid(to_frame, view)
            picture = np.dstack([picture, 255 * inside]).astype(np.uint8)
            to_grid = grid_matrix(view)
            correction = np.linalg.inv(to_grid) @ align(picture, self.frame.read(view.slices, view.step)) @ to_grid
            to_frame = correction[:2] @ np.vstack([to_frame, [0, 0, 1]])
        return self._extract_patch(view, to_frame)

    @cached_property
    def skin(self) -> np.ndarray:
        """The mask (h, w) in [0, 1], on the patch ``face``, of where a filter is visible."""
        return project_chart(self.head, append_rings(self.head.points), self.face.view)[2]

    @property
    def painted_area(self) -> float:
        """The area of painted skin, in squared eye distances."""
        return float(
            self.skin[self.face.change > MIN_PAINT_CHANGE].sum() * (self.face.view.step / self.head.pose.scale) ** 2
        )

    @property
    def likeness(self) -> Likeness:
        """The likeness of the picture's face to the frame's."""
        patch, scale = self.face, self.head.pose.scale / self.face.view.step
        return measure_likeness(patch.picture, patch.frame, patch.view.local(self.head.points), scale)

    def left_out(self, others: list[Head]) -> list[str]:
        """Describe where there is paint that is neither on this face nor on those of ``others``, largest first."""
        patch, heads = self._extract_patch(self._overview, self.to_frame), [self.head, *others]
        view, size = patch.view, patch.frame.shape[:2]
        skin = np.max([project_chart(head, append_rings(head.points), view)[2] for head in heads], axis=0)
        width = WARNING_WIDTH * self.head.pose.scale / view.step
        painted, kernel = patch.film.over(patch.frame), disc(7)  # an image model moves edges by a few pixels
        is_paint = (
            np.maximum(painted - cv2.dilate(patch.frame, kernel), cv2.erode(patch.frame, kernel) - painted).max(2)
            > WARNING_CHANGE
        )
        outside = is_paint & (cv2.dilate(skin, disc(2 * round(width) + 1)) < 0.5)
        marks = cv2.dilate(outside.view(np.uint8), disc(2 * round(2 * width) + 1))  # merge nearby strokes
        count, labels = cv2.connectedComponents(marks)
        areas, points = np.bincount(labels[outside], minlength=count), view.local(self.head.points)
        openings = np.max([fill_polygon(points[contour], size) for contour in mesh.OPENINGS], axis=0)
        on_face, locations = silhouette(points, size), []
        for label in np.argsort(-areas)[: (areas > max(width**2, 4)).sum()]:
            mark = outside & (labels == label)
            centre = (np.argwhere(mark).mean(0)[::-1] + 0.5) * view.step
            if openings[mark].mean() > 0.5:
                location = "in the eyes or the mouth"
            else:
                location = "on what covers the face" if on_face[mark].mean() > 0.5 else self._describe_direction(centre)
            locations.append(f"{location} at x={centre[0]:.0f}, y={centre[1]:.0f}")
        return locations

    def _describe_direction(self, point: np.ndarray) -> str:
        x, y = point - self.head.points[:, :2].mean(0)
        return f"{('left of', 'right of')[int(x > 0)] if abs(x) > abs(y) else ('above', 'below')[int(y > 0)]} the face"

    @property
    def _overview(self) -> Viewport:
        return _with_step(Viewport(0, 0, self.frame.size), max(self.frame.size) // OVERVIEW_PX)

    @cached_property
    def _colour_matrix(self) -> np.ndarray:
        view = self._overview
        picture, inside = self.picture.on_grid(self.to_frame, view)
        is_face = silhouette(view.local(self.head.points), view.grid) > 0
        return fit_colours(picture, self.frame.read(view.slices, view.step).astype(np.float32), is_face | ~inside)

    def _extract_patch(self, view: Viewport, to_frame: np.ndarray) -> Patch:
        frame = self.frame.read(view.slices, view.step).astype(np.float32)
        picture, inside = self.picture.on_grid(to_frame, view)
        if self.picture.is_layer:
            film = PaintFilm.of_layer(picture)
            return Patch(view, frame, film.over(frame), film)
        picture = np.where(inside[..., None], recolour(picture, self._colour_matrix), frame)
        return Patch(view, frame, picture, extract(picture, frame, self.head.pose.scale / view.step, inside))


def _with_step(view: Viewport, step: int) -> Viewport:
    """Return the viewport with a step of at least 1, cropped to a multiple of that step."""
    step = int(np.clip(step, 1, min(view.size)))
    return Viewport(view.left, view.top, (view.size[0] // step * step, view.size[1] // step * step), step)
