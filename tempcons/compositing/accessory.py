"""The accessory layer: one pair of glasses, rigid in the head's 3D pose, rendered in each frame's light.

The face's mesh hides it by a depth test, and so do hair and occluders by the parser's masks. Lengths are eye distances.
"""

from __future__ import annotations

import json
from dataclasses import asdict, dataclass, replace

import cv2
import numpy as np

from tempcons.compositing.glasses_model import MIRROR, GlassesModel, LensShape
from tempcons.compositing.image_ops import blur, coarse_blur, is_monochrome, ramp
from tempcons.compositing.surface import COVERS
from tempcons.compositing.viewport import EXPOSURE_S, SHARPEST_PX, Viewport, camera_blur, estimate_softness
from tempcons.faces import mesh
from tempcons.faces.crop import source_to_crop, transform
from tempcons.faces.head import Head
from tempcons.faces.head_tracking import HeadImage
from tempcons.faces.pose import Pose
from tempcons.faces.raster import fragments, rasterise, silhouette
from tempcons.faces.template import load_template
from tempcons.video.buffer import FrameBuffer

NOSE = [168, 6, 197, 122, 351, 193, 417]  # mesh points that the bridge rests on
CLEARANCE = 0.07  # from the nose's bridge to the front
ABOVE_EAR, BEHIND_OUTLINE = [162, 389], np.array([0.05, 0.06, 0.45])  # mesh points; from there to the top of the ear
SAMPLES = 300  # across an eye distance, at least, for edges without steps
DEPTH_ERROR = 0.08, 0.16  # of the mesh: between these depths behind it, a part comes to be hidden
ARM_FADE, BELOW_EAR = 0.15, np.array([0.05, 0.45, -0.05])  # over which an arm vanishes; from there to the ear's lobe
LIGHT = np.array([-0.3, -0.75, -0.6]) / np.linalg.norm([-0.3, -0.75, -0.6])  # towards the key light: above the camera
SHININESS, GLOSS, GRAZING = 40.0, 0.4, 0.25  # of the frame's highlights; their weight at grazing angles
SHADOW, SHADOW_DROP, SHADOW_BLUR = 0.4, 0.07, 0.045  # darkness of the frame's shadow on the face; offset; blur
MINIFY, CURVATURE, REFLECTANCE = 0.02, 0.55, 0.16  # of the lenses


def glasses_pose(head: Head, nose: np.ndarray) -> Pose:
    """The head pose, shifted so that the point ``nose`` (3,) in head coordinates lies on the nose's bridge."""
    pose = head.pose
    return replace(pose, translation=pose.translation + head.points[NOSE].mean(0) - pose.to_image(nose))


def fit_to_head(lens: LensShape, shape: np.ndarray) -> tuple[GlassesModel, np.ndarray]:
    """A pair that fits a mesh (468, 3) in head coordinates, and the point (3,) of the nose that it rests on."""
    ear = np.abs(shape[ABOVE_EAR, :1]).mean(), *shape[ABOVE_EAR, 1:].mean(0)
    model = GlassesModel(lens, shape[mesh.NOSE_BRIDGE, 2] - CLEARANCE, tuple(ear + BEHIND_OUTLINE))
    return model, shape[NOSE].mean(0) * [0, 1, 1]


def scene_colours(crop: np.ndarray, light: np.ndarray) -> tuple[np.ndarray, np.ndarray]:
    """(3,) white and black of a crop (S, S, 3) uint8 around a head, relative to the ``light`` (3,) on the face."""
    black, white = np.percentile(crop.reshape(-1, 3), [0.5, 99], axis=0)
    return (white + white.mean()) / 2 / light, black / light


@dataclass(frozen=True)
class Glasses:
    """A fitted pair. Colours are (3,), relative to the geometry's ``light`` on the face."""

    model: GlassesModel
    nose: np.ndarray  # (3,) see :func:`glasses_pose`
    colour: np.ndarray  # of the frame
    transmission: np.ndarray  # of the lenses, in [0, 1]
    white: np.ndarray  # of the scene's light sources
    black: np.ndarray  # of its darkest places
    softness_px: float  # blur of the video

    @classmethod
    def of(cls, lens: LensShape, colour: np.ndarray, transmission: np.ndarray) -> Glasses:
        """A pair for the template's head in plain light; :meth:`fitted_to` adapts it to a real one."""
        model, nose = fit_to_head(lens, load_template().shape.astype(np.float64))
        return cls(model, nose, colour, transmission, np.full(3, 1.5), np.zeros(3), SHARPEST_PX)

    def to_bytes(self) -> bytes:
        """As JSON."""
        return json.dumps(asdict(self), default=np.ndarray.tolist).encode()

    @classmethod
    def from_bytes(cls, data: bytes) -> Glasses:
        """The inverse of :meth:`to_bytes`."""
        values = json.loads(data)
        model, softness_px = values.pop("model"), values.pop("softness_px")
        model = GlassesModel(LensShape(*model["lens"]), model["front_z"], tuple(model["ear"]))
        return cls(model, softness_px=softness_px, **{name: np.array(value) for name, value in values.items()})

    def scaled(self, strength: float) -> Glasses:
        """The same: a pair is on or off."""
        return self

    def fitted_to(self, head: Head, frame: FrameBuffer) -> Glasses:
        """The same rims, in the size of another head and the light and sharpness of its video."""
        # The mesh of a turned head tells little of its width, nor an unsure one of anything.
        trust, usual = head.confidence * head.pose.view[2] ** 8, load_template().shape
        model, nose = fit_to_head(self.model.lens, usual + trust * (head.pose.to_head(head.points) - usual))
        crop = HeadImage.around(frame, head.points).crop(head.quad)
        colours = self.colour, self.transmission
        if is_monochrome(crop):
            colours = np.full(3, self.colour.mean()), np.full(3, self.transmission.mean())
        return Glasses(model, nose, *colours, *scene_colours(crop, head.light), estimate_softness(frame, head.points))

    def paint(self, head: Head, frame: FrameBuffer, amount: float = 1.0) -> None:
        """Put the pair on a head in its frame; ``amount`` is its opacity."""
        pose, velocity = glasses_pose(head, self.nose), head.velocity
        margin = 4 * SHADOW_BLUR * pose.scale + EXPOSURE_S * float(np.linalg.norm(velocity)) / 2
        view = Viewport.around(pose.to_image(self.model.frame.points), frame.size, margin)
        if min(view.size) < 4:
            return
        grid = view.coarse(pose.scale)
        scene, before = Surroundings.of(head, grid, pose, self.model), frame.read(view.slices)
        lens, reflection, shift = self._lenses(pose, scene)
        lens, reflection = (camera_blur(one, self.softness_px, velocity) for one in (lens, reflection))
        rims = camera_blur(self._frame(pose, scene, head.light), self.softness_px, velocity)
        opacity = cv2.extractChannel(rims, 3)
        blocked = np.maximum(opacity, lens * np.float32(1 - self.transmission.mean()))
        dropped = cv2.warpAffine(blocked, np.array([[1, 0, 0], [0, 1, SHADOW_DROP * pose.scale]]), view.size[::-1])
        lit = 1 - SHADOW * grid.upsample(scene.skin) * coarse_blur(dropped, SHADOW_BLUR * pose.scale)
        image = cv2.multiply(before, cv2.merge([lit] * 3), dtype=cv2.CV_32F)
        black, white = head.light * self.black, head.light * self.white
        tint = np.column_stack([np.diag(self.transmission), black * (1 - self.transmission)])
        behind = cv2.transform(grid.displace(image, shift), tint)
        image += cv2.merge([lens] * 3) * (behind - image) + cv2.merge([reflection * one for one in white.tolist()])
        image = image * cv2.merge([1 - opacity] * 3) + cv2.cvtColor(rims, cv2.COLOR_RGBA2RGB)
        frame.write(view.slices, before, cv2.addWeighted(image, amount, before, 1 - amount, 0, dtype=cv2.CV_8U))

    def _frame(self, pose: Pose, scene: Surroundings, light: np.ndarray) -> np.ndarray:
        """(H, W, 4) premultiplied colour and opacity of rims, bridge and arms, with Blinn-Phong shading."""
        view, samples = replace(scene.view, step=1), int(np.clip(np.ceil(SAMPLES / pose.scale), 2, 8))
        (head, triangles), (height, width) = self.model.frame, view.size
        middles, normals = self.model.facets
        normals = normals @ pose.rotation.T
        front = np.flatnonzero(normals[:, 2] < 0)
        middles, normals = middles[front], normals[front]
        halfway = (LIGHT - [0, 0, 1]) / np.linalg.norm(LIGHT - [0, 0, 1])
        gloss = (normals @ halfway).clip(0) ** SHININESS + GRAZING * (1 + normals[:, 2]).clip(0, 1) ** 4
        colours = (0.6 + 0.6 * (normals @ LIGHT).clip(0))[:, None] * self.colour + GLOSS * gloss[:, None] * self.white
        opacity = ((self.model.ear[2] - middles[:, 2]) / ARM_FADE).clip(0, 1) / samples**2
        values = np.column_stack([light * np.maximum(colours, self.black), np.ones(len(colours))]) * opacity[:, None]
        values *= scene.visibility(pose.to_image(middles), middles)[:, None]
        points = (view.local(pose.to_image(head)) + 0.5) * samples - 0.5
        covered, shown = fragments(points, triangles[front], (height * samples, width * samples))
        nearest = np.empty(height * width * samples**2, np.int32)
        nearest[covered] = shown
        is_nearest = nearest[covered] == shown
        rows, columns = divmod(covered[is_nearest].astype(np.int32), np.int32(width * samples))
        pixels, shown = (rows // samples * width + columns // samples).astype(np.intp), shown[is_nearest]
        sums = [np.bincount(pixels, channel[shown], height * width).astype(np.float32) for channel in values.T]
        return cv2.merge([one.reshape(height, width) for one in sums])

    def _lenses(self, pose: Pose, scene: Surroundings) -> tuple[np.ndarray, np.ndarray, np.ndarray]:
        """(H, W) where the lenses are and how much light they reflect, and on the grid (h, w, 2) px of refraction.

        All of these are smooth, and their edge lies under the rim: they are computed at the points of a mesh.
        """
        (head, triangles), view = self.model.lenses, scene.view
        centres = self.model.on_front(self.model.lens.centre) * np.where(head[:, :1] < 0, MIRROR, 1)
        normals = (CURVATURE * (head - centres) + [0.15, 0, 0] * centres - [0, 0, 1]) @ pose.rotation.T
        normals /= np.linalg.norm(normals, axis=1, keepdims=True)
        mirrored = [0, 0, 1] - 2 * normals[:, 2:] * normals
        surroundings = 0.3 * ramp(-mirrored[:, 1], (-0.3, 0.4)) + ramp(mirrored @ LIGHT, (0.72, 0.92))
        edge = ramp(self.model.lens.level(np.abs(head[:, 0]), head[:, 1]), (0.75, 0.95))  # light inside the glass
        points = pose.to_image(head)
        lens = scene.visibility(points, head)
        reflection = lens * REFLECTANCE * (surroundings + 0.3 * edge * self.transmission.mean())
        values = np.column_stack([lens, reflection, MINIFY * (points - pose.to_image(centres))[:, :2]])
        both_sides = np.concatenate([triangles, triangles[:, ::-1]])
        images = rasterise(view.local(points), both_sides, view.grid).interpolate(values)
        return view.upsample(images[..., 0]), view.upsample(images[..., 1]), images[..., 2:]


@dataclass(frozen=True)
class Surroundings:
    """What may hide the pair, as images (h, w) on the grid of a viewport."""

    view: Viewport
    depth: np.ndarray  # px, of the face
    skin: np.ndarray  # where the face is visible, and takes a shadow
    covers: np.ndarray  # (h, w, 3) hair, hair that hangs before the face, occluders
    covered_ears: np.ndarray  # (2,) left and right: arms go under long hair, and over short hair
    scale: float  # px of an eye distance

    @classmethod
    def of(cls, head: Head, view: Viewport, pose: Pose, model: GlassesModel) -> Surroundings:
        """Of one frame, with the pair's pose."""
        template, masks = load_template(), head.masks
        raster = rasterise(view.local(head.points), template.triangles[template.is_face], view.grid)
        face, hair = blur(silhouette(head.in_masks, masks.face.shape), 2), ramp(masks.hair, COVERS)
        covers = hair, hair * ramp(face, (0.6, 1)), ramp(masks.occluder, COVERS) * ramp(face, (0.05, 0.5))
        lobes = pose.to_image((model.ear + BELOW_EAR) * np.array([MIRROR, [1, 1, 1]]))[:, :2]
        in_crop = transform(source_to_crop(head.quad, len(hair)), lobes).tolist()
        covered = ramp(np.array([cv2.getRectSubPix(hair, (7, 7), place).mean() for place in in_crop]), (0.2, 0.6))
        skin = view.from_crop(masks.face, head.quad)
        beyond_mesh = np.where(skin > 0.5, np.median(head.points[:, 2]), 1e6)  # the mesh misses some of a turned face
        depth = np.where(raster.index >= 0, raster.interpolate(head.points[:, 2:])[..., 0], beyond_mesh)
        return cls(view, depth, skin, view.from_crop(cv2.merge(covers), head.quad), covered, pose.scale)

    def visibility(self, points: np.ndarray, in_head: np.ndarray) -> np.ndarray:
        """(N,) in [0, 1], of points (N, 3) in px of the frame, and the same in head coordinates."""
        x, y = np.rint(self.view.local(points)[:, :2]).astype(int).clip(0, np.array(self.skin.shape[::-1]) - 1).T
        hair, over_face, occluder = self.covers[y, x].T
        under_hair = hair * self.covered_ears[(in_head[:, 0] > 0).astype(int)]
        hair = over_face + ramp(in_head[:, 2], (-0.1, 0.2)) * (under_hair - over_face)
        return (1 - ramp((points[:, 2] - self.depth[y, x]) / self.scale, DEPTH_ERROR)) * (1 - hair) * (1 - occluder)
