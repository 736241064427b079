"""The accessory layer: one pair of glasses, rigid in the head's 3D pose, rendered in each frame's light.

The face's mesh hides it by a depth test, and so do hair and occluders by the parser's masks. Lengths are eye distances.
"""

from __future__ import annotations

import json
from dataclasses import asdict, dataclass, replace

import cv2
import numpy as np

from tempcons.compositing.filters import blur, ramp
from tempcons.compositing.glasses_model import MIRROR, GlassesModel, LensShape
from tempcons.compositing.surface import COVERS
from tempcons.compositing.viewport import EXPOSURE_S, Viewport, camera_blur
from tempcons.faces.crop import source_to_crop, transform
from tempcons.faces.geometry import Geometry
from tempcons.faces.pose import Pose
from tempcons.faces.raster import rasterise, silhouette
from tempcons.faces.template import load_template

NOSE = [168, 6, 197, 122, 351, 193, 417]  # mesh points that the bridge rests on
SAMPLES = 300  # across an eye distance, at least, for edges without steps
DEPTH_ERROR = 0.08, 0.16  # of the mesh: between these depths behind it, a part comes to be hidden
ARM_FADE, BELOW_EAR = 0.15, np.array([0.05, 0.45, -0.05])  # over which an arm vanishes; from there to the ear's lobe
LIGHT = np.array([-0.3, -0.75, -0.6]) / np.linalg.norm([-0.3, -0.75, -0.6])  # towards the key light: above the camera
SHININESS, GLOSS, GRAZING = 40.0, 0.4, 0.25  # of the frame's highlights; their weight at grazing angles
SHADOW, SHADOW_DROP, SHADOW_BLUR = 0.4, 0.07, 0.045  # darkness of the frame's shadow on the face; offset; blur
MINIFY, CURVATURE, REFLECTANCE = 0.02, 0.55, 0.16  # of the lenses


def glasses_pose(geometry: Geometry, index: int, nose: np.ndarray) -> Pose:
    """The head pose, shifted so that the point ``nose`` (3,) in head coordinates lies on the nose's bridge."""
    pose = geometry.pose(index)
    return replace(pose, translation=pose.translation + geometry.points[index, NOSE].mean(0) - pose.to_image(nose))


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

    def paint(self, geometry: Geometry, index: int, frame: np.ndarray, amount: float = 1.0) -> np.ndarray:
        """A frame (H, W, 3) uint8 with the pair on the face of an aligned frame; ``amount`` is its opacity."""
        pose, velocity = glasses_pose(geometry, index, self.nose), geometry.velocity[index]
        margin = 4 * SHADOW_BLUR * pose.scale + EXPOSURE_S * float(np.linalg.norm(velocity)) / 2
        view = Viewport.around(pose.to_image(self.model.frame.points), frame.shape, margin)
        if min(view.size) < 4:
            return frame
        pose = replace(pose, translation=view.local(pose.translation[None])[0])
        scene, light = Surroundings.of(geometry, index, view, pose, self.model), geometry.light[index]
        source = frame[view.slices].astype(np.float32)
        lens, reflection, shift = self._lenses(pose, scene)
        lens, reflection = np.dsplit(camera_blur(np.dstack([lens, reflection]), self.softness_px, velocity), 2)
        rims = camera_blur(self._frame(pose, scene, light), self.softness_px, velocity)
        blocked = np.maximum(rims[..., 3], lens[..., 0] * np.float32(1 - self.transmission.mean()))
        dropped = cv2.warpAffine(blocked, np.array([[1, 0, 0], [0, 1, SHADOW_DROP * pose.scale]]), view.size[::-1])
        image = source * (1 - SHADOW * scene.skin * blur(dropped, SHADOW_BLUR * pose.scale))[..., None]
        places = shift + np.dstack(np.meshgrid(*(np.arange(side, dtype=np.float32) for side in view.size[::-1])))
        behind = cv2.remap(image, places, None, cv2.INTER_CUBIC, borderMode=cv2.BORDER_REPLICATE)  # type: ignore[call-overload]
        black, white = (light * self.black).astype(np.float32), (light * self.white).astype(np.float32)
        image += lens * (black + (behind - black) * self.transmission.astype(np.float32) - image) + reflection * white
        image = image * (1 - rims[..., 3:]) + rims[..., :3]
        result = frame.copy()
        result[view.slices] = cv2.addWeighted(image, amount, source, 1 - amount, 0, dtype=cv2.CV_8U)
        return result

    def _frame(self, pose: Pose, scene: Surroundings, light: np.ndarray) -> np.ndarray:
        """(H, W, 4) premultiplied colour and opacity of rims, bridge and arms, with Blinn-Phong shading."""
        (height, width), samples = scene.skin.shape, int(np.clip(np.ceil(SAMPLES / pose.scale), 2, 8))
        head, triangles = self.model.frame
        points = pose.to_image(head)
        corners = points[triangles]
        normals = np.cross(corners[:, 2] - corners[:, 0], corners[:, 1] - corners[:, 0])
        normals /= np.linalg.norm(normals, axis=1, keepdims=True) + 1e-12
        halfway = (LIGHT - [0, 0, 1]) / np.linalg.norm(LIGHT - [0, 0, 1])
        gloss = (normals @ halfway).clip(0) ** SHININESS + GRAZING * (1 + normals[:, 2]).clip(0, 1) ** 4
        colours = (0.6 + 0.6 * (normals @ LIGHT).clip(0))[:, None] * self.colour + GLOSS * gloss[:, None] * self.white
        middles = head[triangles].mean(1)
        opacity = ((self.model.ear[2] - middles[:, 2]) / ARM_FADE).clip(0, 1)
        raster = rasterise((points + 0.5) * samples - 0.5, triangles, (height * samples, width * samples))
        rows, columns = np.nonzero(raster.index >= 0)
        shown, at = raster.index[rows, columns], (rows // samples, columns // samples)
        opacity = opacity[shown] * scene.visibility(at, corners[:, :, 2].mean(1)[shown], middles[shown])
        values = (
            np.column_stack([light * np.maximum(colours, self.black), np.ones(len(colours))])[shown] * opacity[:, None]
        )
        sums = [np.bincount(at[0] * width + at[1], channel, height * width) for channel in values.T]
        return (np.stack(sums, axis=1) / samples**2).astype(np.float32).reshape(height, width, 4)

    def _lenses(self, pose: Pose, scene: Surroundings) -> tuple[np.ndarray, np.ndarray, np.ndarray]:
        """(H, W) where the lenses are and how much light they reflect, and (H, W, 2) px by which they refract."""
        (head, triangles), size = self.model.lenses, scene.skin.shape
        both_sides = np.concatenate([triangles, triangles[:, ::-1]])
        raster = rasterise(pose.to_image(head), both_sides, size)
        at = np.nonzero(raster.index >= 0)
        points = raster.interpolate(head)[at]
        centres = self.model.on_front(self.model.lens.centre) * np.where(points[:, :1] < 0, MIRROR, 1)
        normals = (CURVATURE * (points - centres) + [0.15, 0, 0] * centres - [0, 0, 1]) @ pose.rotation.T
        normals /= np.linalg.norm(normals, axis=1, keepdims=True)
        mirrored = [0, 0, 1] - 2 * normals[:, 2:] * normals
        surroundings = 0.3 * ramp(-mirrored[:, 1], (-0.3, 0.4)) + ramp(mirrored @ LIGHT, (0.72, 0.92))
        edge = ramp(self.model.lens.level(np.abs(points[:, 0]), points[:, 1]), (0.75, 0.95))  # light inside the glass
        lens, reflection, shift = (np.zeros((*size, *more), np.float32) for more in ((), (), (2,)))
        lens[at] = scene.visibility(at, pose.to_image(points)[:, 2], points)
        reflection[at] = lens[at] * REFLECTANCE * (surroundings + 0.3 * edge * self.transmission.mean())
        shift[at] = MINIFY * (pose.to_image(points) - pose.to_image(centres))[:, :2]
        return lens, reflection, shift


@dataclass(frozen=True)
class Surroundings:
    """What may hide the pair, as images (H, W) of a viewport."""

    depth: np.ndarray  # px, of the face
    skin: np.ndarray  # where the face is visible, and takes a shadow
    hair: np.ndarray
    over_face: np.ndarray  # hair that hangs before the face
    occluder: np.ndarray
    covered_ears: np.ndarray  # (2,) left and right: arms go under long hair, and over short hair
    scale: float  # px of an eye distance

    @classmethod
    def of(cls, geometry: Geometry, index: int, view: Viewport, pose: Pose, model: GlassesModel) -> Surroundings:
        """Of one frame, with the pair's pose in px of the viewport."""
        template, masks, quad = load_template(), geometry.masks(index), geometry.quads[index]
        points = view.local(geometry.points[index])
        depth = rasterise(points, template.triangles[template.is_face], view.size).interpolate(points[:, 2:], 1e6)
        face = blur(silhouette(geometry.in_masks(index), masks.face.shape), 2)
        hair = ramp(masks.hair, COVERS)
        images = masks.face, hair, hair * ramp(face, (0.6, 1)), ramp(masks.occluder, COVERS) * ramp(face, (0.05, 0.5))
        lobes = pose.to_image((model.ear + BELOW_EAR) * np.array([MIRROR, [1, 1, 1]]))[:, :2] + [view.left, view.top]
        in_crop = transform(source_to_crop(quad, len(hair)), lobes).tolist()
        covered = np.array([cv2.getRectSubPix(hair, (7, 7), place).mean() for place in in_crop])
        skin, hair, over_face, occluder = cv2.split(view.from_crop(np.dstack(images), quad))
        beyond_mesh = np.where(skin > 0.5, np.median(points[:, 2]), 1e6)  # the mesh misses some of a turned face
        return cls(
            np.where(depth[..., 0] < 1e6, depth[..., 0], beyond_mesh),
            skin,
            hair,
            over_face,
            occluder,
            ramp(covered, (0.2, 0.6)),
            pose.scale,
        )

    def visibility(self, at: tuple[np.ndarray, ...], depth: np.ndarray, head: np.ndarray) -> np.ndarray:
        """(N,) in [0, 1], of points at pixels (rows, columns), with a depth (N,) in px and head coordinates (N, 3)."""
        under_hair = self.hair[at] * self.covered_ears[(head[:, 0] > 0).astype(int)]
        hair = self.over_face[at] + ramp(head[:, 2], (-0.1, 0.2)) * (under_hair - self.over_face[at])
        return (1 - ramp((depth - self.depth[at]) / self.scale, DEPTH_ERROR)) * (1 - hair) * (1 - self.occluder[at])
