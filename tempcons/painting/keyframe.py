"""A painted picture on its frame and head: the paint that is kept, what is left out, and what is refused."""

from dataclasses import dataclass
from functools import cached_property
from typing import NamedTuple

import cv2
import numpy as np

from tempcons.compositing.image_ops import disc
from tempcons.compositing.surface import project_chart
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

EYES_PX, OVERVIEW_PX = 160, 640  # an image is reduced while it stays above these: between the eyes; its longer side
MARGIN = 0.6  # eye distances around the rings; the noise is measured there too
VISIBLE = 4.0  # change of intensity that counts as paint
LEFT_OUT, LEAST_MARK = 16.0, 0.05  # the same, and a width in eye distances, from which paint is worth a warning


class Patch(NamedTuple):
    """A part of a frame, on the grid of a viewport; images are (h, w, 3) float32."""

    view: Viewport
    frame: np.ndarray
    picture: np.ndarray  # in the frame's colours
    coat: PaintFilm

    @property
    def change(self) -> np.ndarray:
        """(h, w) of the intensity, by the paint."""
        return np.abs(self.coat.over(self.frame) - self.frame).max(2)


@dataclass(frozen=True)
class Keyframe:
    """One picture on one head."""

    picture: Picture
    to_frame: np.ndarray  # (2, 3) from px of the picture
    frame: RgbBuffer
    head: Head

    @cached_property
    def face(self) -> Patch:
        """Around the head, at least as fine as the chart."""
        scale = self.head.pose.scale
        view = Viewport.around(append_rings(self.head.points), self.frame.size, MARGIN * scale)
        view, to_frame = _reduced(view, int(scale // EYES_PX)), self.to_frame
        if not self.picture.is_layer:  # an image model may move the head against its background
            picture = self.picture.on_grid(to_frame, view)[0].astype(np.uint8)
            to_grid = grid_matrix(view)
            correction = np.linalg.inv(to_grid) @ align(picture, self.frame.read(view.slices, view.step)) @ to_grid
            to_frame = correction[:2] @ np.vstack([to_frame, [0, 0, 1]])
        return self._patch(view, to_frame)

    @cached_property
    def skin(self) -> np.ndarray:
        """(h, w) in [0, 1] on ``face``: where a filter shows."""
        return project_chart(self.head, append_rings(self.head.points), self.face.view)[2]

    @property
    def painted_area(self) -> float:
        """Of the skin, in squares of an eye distance."""
        return float(self.skin[self.face.change > VISIBLE].sum() * (self.face.view.step / self.head.pose.scale) ** 2)

    @property
    def likeness(self) -> Likeness:
        """Of the picture's face to the frame's."""
        patch, scale = self.face, self.head.pose.scale / self.face.view.step
        return measure_likeness(patch.picture, patch.frame, patch.view.local(self.head.points), scale)

    def left_out(self, others: list[Head]) -> list[str]:
        """In words, where there is paint that is on neither this face nor those of ``others``; the largest first."""
        patch, heads = self._patch(self._overview, self.to_frame), [self.head, *others]
        view, size = patch.view, patch.frame.shape[:2]
        skin = np.max([project_chart(head, append_rings(head.points), view)[2] for head in heads], axis=0)
        width = LEAST_MARK * self.head.pose.scale / view.step
        painted, near = patch.coat.over(patch.frame), disc(7)  # an image model moves edges by a few pixels
        is_paint = (
            np.maximum(painted - cv2.dilate(patch.frame, near), cv2.erode(patch.frame, near) - painted).max(2)
            > LEFT_OUT
        )
        outside = is_paint & (cv2.dilate(skin, disc(2 * round(width) + 1)) < 0.5)
        marks = cv2.dilate(outside.view(np.uint8), disc(2 * round(2 * width) + 1))  # strokes that are near are one
        count, labels = cv2.connectedComponents(marks)
        areas, points = np.bincount(labels[outside], minlength=count), view.local(self.head.points)
        openings = np.max([fill_polygon(points[contour], size) for contour in mesh.OPENINGS], axis=0)
        on_face, places = silhouette(points, size), []
        for label in np.argsort(-areas)[: (areas > max(width**2, 4)).sum()]:
            mark = outside & (labels == label)
            centre = (np.argwhere(mark).mean(0)[::-1] + 0.5) * view.step
            if openings[mark].mean() > 0.5:
                place = "in the eyes or the mouth"
            else:
                place = "on what covers the face" if on_face[mark].mean() > 0.5 else self._direction(centre)
            places.append(f"{place} at x={centre[0]:.0f}, y={centre[1]:.0f}")
        return places

    def _direction(self, point: np.ndarray) -> str:
        x, y = point - self.head.points[:, :2].mean(0)
        return f"{('left of', 'right of')[int(x > 0)] if abs(x) > abs(y) else ('above', 'below')[int(y > 0)]} the face"

    @property
    def _overview(self) -> Viewport:
        return _reduced(Viewport(0, 0, self.frame.size), max(self.frame.size) // OVERVIEW_PX)

    @cached_property
    def _colours(self) -> np.ndarray:
        view = self._overview
        picture, inside = self.picture.on_grid(self.to_frame, view)
        is_face = silhouette(view.local(self.head.points), view.grid) > 0
        return fit_colours(picture, self.frame.read(view.slices, view.step).astype(np.float32), is_face | ~inside)

    def _patch(self, view: Viewport, to_frame: np.ndarray) -> Patch:
        frame = self.frame.read(view.slices, view.step).astype(np.float32)
        picture, inside = self.picture.on_grid(to_frame, view)
        if self.picture.is_layer:
            coat = PaintFilm.of_layer(picture)
            return Patch(view, frame, coat.over(frame), coat)
        picture = np.where(inside[..., None], recolour(picture, self._colours), frame)
        return Patch(view, frame, picture, extract(picture, frame, self.head.pose.scale / view.step))


def _reduced(view: Viewport, step: int) -> Viewport:
    """With a step of 1 or more, and without the rows and columns that don't fill one."""
    step = int(np.clip(step, 1, min(view.size)))
    return Viewport(view.left, view.top, (view.size[0] // step * step, view.size[1] // step * step), step)
