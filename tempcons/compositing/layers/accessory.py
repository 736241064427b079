"""The accessory layer: one pair of glasses, rigidly attached to the head's 3D pose and rendered in each frame's light.

The face mesh occludes the glasses through a depth test, and hair and objects through the parser's masks. Lengths are in
eye distances.
"""

from dataclasses import dataclass, replace

import cv2
import numpy as np

from tempcons.base.arrays import blur, coarse_blur
from tempcons.compositing.image_ops import is_monochrome, ramp
from tempcons.compositing.layer import COLOUR, Arrays, Bounds, Layer, Order
from tempcons.compositing.layers.glasses_model import MIRROR, GlassesModel, LensShape
from tempcons.compositing.viewport import EXPOSURE_S, MIN_SOFTNESS_PX, Viewport, camera_blur, estimate_softness
from tempcons.faces import mesh
from tempcons.faces.crop import source_to_crop, transform
from tempcons.faces.head import Head
from tempcons.faces.masks.occlusion import in_front, opacity
from tempcons.faces.mesh_detection import HeadImage
from tempcons.faces.pose import Pose
from tempcons.faces.raster import fragments, rasterise, silhouette
from tempcons.faces.template import load_template
from tempcons.video.buffer import FrameBuffer

NOSE = [168, 6, 197, 122, 351, 193, 417]  # mesh points that the bridge rests on
CLEARANCE = 0.07  # distance from the bridge of the nose to the front of the glasses
ABOVE_EAR = [162, 389]  # mesh points above the left and the right ear
EAR_TOP_OFFSET = np.array([0.05, 0.06, 0.45])  # offset from the points ABOVE_EAR to the top of the ear
MIN_SAMPLES = 300  # minimum number of samples per eye distance, for antialiasing
DEPTH_TOLERANCE = 0.08, 0.16  # tolerance of the depth test: a part fades out over this depth range behind the mesh
ARM_FADE = 0.15  # length over which an arm fades out at the ear
EAR_LOBE_OFFSET = np.array([0.05, 0.45, -0.05])  # offset from the top of the ear to its lobe
# Unit vector towards the key light, which is above the camera.
TO_LIGHT = np.array([-0.3, -0.75, -0.6]) / np.linalg.norm([-0.3, -0.75, -0.6])
# The rims' specular exponent, the weight of their highlights, and the added reflection at grazing angles.
SHININESS, GLOSS, GRAZING = 40.0, 0.4, 0.25
# The shadow of the glasses on the face: its opacity, its downward offset and the sigma of its blur.
SHADOW_OPACITY, SHADOW_OFFSET, SHADOW_BLUR = 0.4, 0.07, 0.045
# A lens shrinks the image behind it by the fraction MINIFICATION. Its normal tilts by CURVATURE per eye distance from
# its centre, and it reflects the fraction REFLECTANCE of the light.
MINIFICATION, CURVATURE, REFLECTANCE = 0.02, 0.55, 0.16
LENS_RANGE = LensShape(0.05, -0.3, 0.1, 0.1, 1.5, 1.5, -0.3, 0.005), LensShape(0.4, 0.4, 0.7, 0.6, 8, 8, 0.3, 0.2)


def glasses_pose(head: Head, nose: np.ndarray) -> Pose:
    """Return the head pose, shifted so that ``nose`` (3,), in head coordinates, lies on the bridge of the nose."""
    pose = head.pose
    return replace(pose, translation=pose.translation + head.points[NOSE].mean(0) - pose.to_image(nose))


def fit_to_head(lens: LensShape, shape: np.ndarray) -> tuple[GlassesModel, np.ndarray]:
    """Fit glasses to a mesh (468, 3) in head coordinates; return the model and the nose point (3,) that it rests on."""
    ear = np.abs(shape[ABOVE_EAR, :1]).mean(), *shape[ABOVE_EAR, 1:].mean(0)
    model = GlassesModel(lens, shape[mesh.NOSE_BRIDGE, 2] - CLEARANCE, tuple(ear + EAR_TOP_OFFSET))
    return model, shape[NOSE].mean(0) * [0, 1, 1]


def scene_colours(crop: np.ndarray, light: np.ndarray) -> tuple[np.ndarray, np.ndarray]:
    """Estimate the white and black point (3,) of a head crop (S, S, 3) uint8, relative to the face's ``light`` (3,)."""
    black, white = np.percentile(crop.reshape(-1, 3), [0.5, 99], axis=0)
    return (white + white.mean()) / 2 / light, black / light


@dataclass(frozen=True)
class Glasses(Layer):
    """Glasses that are fitted to a head. Colours are (3,), relative to ``Head.light``."""

    order = Order.ACCESSORY
    model: GlassesModel
    nose: np.ndarray  # (3,) see :func:`glasses_pose`
    colour: np.ndarray  # colour of the rims, bridge and arms
    transmission: np.ndarray  # fraction of the light that passes through the lenses
    white: np.ndarray  # colour of the scene's light sources
    black: np.ndarray  # colour of the scene's darkest areas
    softness_px: float  # sigma of the video's blur

    @classmethod
    def of(cls, lens: LensShape, colour: np.ndarray, transmission: np.ndarray) -> Glasses:
        """Create glasses for the template head in neutral light; :meth:`fitted_to` adapts them to a real head."""
        model, nose = fit_to_head(lens, load_template().shape.astype(np.float64))
        return cls(model, nose, colour, transmission, np.full(3, 1.5), np.zeros(3), MIN_SOFTNESS_PX)

    def to_arrays(self) -> Arrays:
        fit = np.array([self.model.front_z, *self.model.ear, *self.nose, *self.white, *self.black, self.softness_px])
        return {"lens": np.array(self.model.lens), "colour": self.colour, "transmission": self.transmission, "fit": fit}

    @classmethod
    def from_arrays(cls, arrays: Arrays) -> Glasses:
        lens = LensShape(*Bounds(*LENS_RANGE, (len(LensShape()),)).read(arrays, "lens").tolist())
        colours = Bounds(-1, 10, (3,)).read(arrays, "colour"), COLOUR.read(arrays, "transmission")
        if "fit" not in arrays:
            return cls.of(lens, *colours)
        fit = Bounds(-256, 256, (14,)).read(arrays, "fit")
        ear, nose, white, black = fit[1:-1].reshape(4, 3)
        return cls(GlassesModel(lens, fit[0], tuple(ear)), nose, *colours, white, black, float(fit[-1]))

    def scaled(self, strength: float) -> Glasses:
        """Return the glasses unchanged: they have no strength."""
        return self

    def fitted_to(self, head: Head, frame: FrameBuffer) -> Glasses:
        """Adapt the glasses to the size of another head and to the light and sharpness of its video."""
        # Fall back on the template's shape when the head is turned or the mesh has low confidence.
        reliability = head.confidence * head.pose.view[2] ** 8
        template = load_template().shape
        model, nose = fit_to_head(self.model.lens, template + reliability * (head.pose.to_head(head.points) - template))
        crop = HeadImage.around(frame, head.points).crop(head.quad)
        colours = self.colour, self.transmission
        if is_monochrome(crop):
            colours = np.full(3, self.colour.mean()), np.full(3, self.transmission.mean())
        return Glasses(model, nose, *colours, *scene_colours(crop, head.light), estimate_softness(frame, head.points))

    def render(self, head: Head, frame: FrameBuffer, amount: float = 1.0) -> None:
        """Render the glasses onto a head in its frame, if ``amount`` is at least a half."""
        if amount < 0.5:  # a half-transparent pair would look like a ghost
            return
        pose = glasses_pose(head, self.nose)
        velocity = head.velocity
        margin = 4 * SHADOW_BLUR * pose.scale + EXPOSURE_S * float(np.linalg.norm(velocity)) / 2
        view = Viewport.around(pose.to_image(self.model.frame.points), frame.size, margin)
        if view.is_tiny:
            return
        grid = view.coarse(pose.scale)
        occlusion = OcclusionMaps.from_head(head, grid, pose, self.model)
        before = frame.read(view.slices)
        lens, reflection, shift = self._render_lenses(pose, occlusion)
        lens = camera_blur(lens, self.softness_px, velocity)
        reflection = camera_blur(reflection, self.softness_px, velocity)
        rims = camera_blur(self._render_frame(pose, occlusion, head.light), self.softness_px, velocity)
        opacity = cv2.extractChannel(rims, 3)
        blocked = np.maximum(opacity, lens * np.float32(1 - self.transmission.mean()))
        shadow = cv2.warpAffine(blocked, np.array([[1, 0, 0], [0, 1, SHADOW_OFFSET * pose.scale]]), view.size[::-1])
        shading = 1 - SHADOW_OPACITY * grid.upsample(occlusion.skin) * coarse_blur(shadow, SHADOW_BLUR * pose.scale)
        shifted = cv2.cvtColor(grid.displace(cv2.cvtColor(before, cv2.COLOR_RGB2RGBA), shift), cv2.COLOR_RGBA2RGB)
        rgb_shading = cv2.merge([shading] * 3)
        image = cv2.multiply(before, rgb_shading, dtype=cv2.CV_32F)
        shifted = cv2.multiply(shifted, rgb_shading, dtype=cv2.CV_32F)
        black = head.light * self.black
        white = head.light * self.white
        tint = np.column_stack([np.diag(self.transmission), black * (1 - self.transmission)])
        refracted = cv2.transform(shifted, tint)
        image += cv2.merge([lens] * 3) * (refracted - image) + cv2.merge([reflection * c for c in white.tolist()])
        image = image * cv2.merge([1 - opacity] * 3) + cv2.cvtColor(rims, cv2.COLOR_RGBA2RGB)
        frame.write(view.slices, before, cv2.convertScaleAbs(np.maximum(image, 0)))

    def _render_frame(self, pose: Pose, occlusion: OcclusionMaps, light: np.ndarray) -> np.ndarray:
        """Render rims, bridge and arms with Blinn-Phong shading; return premultiplied RGBA (H, W, 4)."""
        view = replace(occlusion.view, step=1)
        samples = int(np.clip(np.ceil(MIN_SAMPLES / pose.scale), 2, 8))
        vertices, triangles = self.model.frame
        height, width = view.size
        centroids, normals = self.model.facets
        normals = normals @ pose.rotation.T
        front = np.flatnonzero(normals[:, 2] < 0)
        centroids, normals = centroids[front], normals[front]
        halfway = (TO_LIGHT - [0, 0, 1]) / np.linalg.norm(TO_LIGHT - [0, 0, 1])
        gloss = (normals @ halfway).clip(0) ** SHININESS + GRAZING * (1 + normals[:, 2]).clip(0, 1) ** 4
        diffuse = 0.6 + 0.6 * (normals @ TO_LIGHT).clip(0)
        colours = diffuse[:, None] * self.colour + GLOSS * gloss[:, None] * self.white
        opacity = ((self.model.ear[2] - centroids[:, 2]) / ARM_FADE).clip(0, 1) / samples**2
        values = np.column_stack([light * np.maximum(colours, self.black), np.ones(len(colours))]) * opacity[:, None]
        values *= occlusion.visibility(pose.to_image(centroids), centroids)[:, None]
        points = (view.local(pose.to_image(vertices)) + 0.5) * samples - 0.5
        covered, face_ids = fragments(points, triangles[front], (height * samples, width * samples))
        nearest = np.empty(height * width * samples**2, np.int32)
        nearest[covered] = face_ids
        is_nearest = nearest[covered] == face_ids
        rows, columns = divmod(covered[is_nearest].astype(np.int32), np.int32(width * samples))
        pixels = (rows // samples * width + columns // samples).astype(np.intp)
        face_ids = face_ids[is_nearest]
        sums = [np.bincount(pixels, channel[face_ids], height * width).astype(np.float32) for channel in values.T]
        return cv2.merge([channel_sum.reshape(height, width) for channel_sum in sums])

    def _render_lenses(self, pose: Pose, occlusion: OcclusionMaps) -> tuple[np.ndarray, np.ndarray, np.ndarray]:
        """Render the lenses: coverage (H, W), reflected light (H, W), and refraction offsets (h, w, 2) in px.

        All three are smooth and their edge is hidden under the rim, so they are computed per vertex and interpolated.
        """
        vertices, triangles = self.model.lenses
        view = occlusion.view
        centres = self.model.on_front(self.model.lens.centre) * np.where(vertices[:, :1] < 0, MIRROR, 1)
        normals = (CURVATURE * (vertices - centres) + [0.15, 0, 0] * centres - [0, 0, 1]) @ pose.rotation.T
        normals /= np.linalg.norm(normals, axis=1, keepdims=True)
        reflected = [0, 0, 1] - 2 * normals[:, 2:] * normals
        environment = 0.3 * ramp(-reflected[:, 1], (-0.3, 0.4)) + ramp(reflected @ TO_LIGHT, (0.72, 0.92))
        # Light that is reflected inside the glass brightens the edge of a lens.
        edge = ramp(self.model.lens.level(np.abs(vertices[:, 0]), vertices[:, 1]), (0.75, 0.95))
        points = pose.to_image(vertices)
        lens = occlusion.visibility(points, vertices)
        reflection = lens * REFLECTANCE * (environment + 0.3 * edge * self.transmission.mean())
        values = np.column_stack([lens, reflection, MINIFICATION * (points - pose.to_image(centres))[:, :2]])
        both_sides = np.concatenate([triangles, triangles[:, ::-1]])
        images = rasterise(view.local(points), both_sides, view.grid).interpolate(values)
        return view.upsample(images[..., 0]), view.upsample(images[..., 1]), images[..., 2:]


@dataclass(frozen=True)
class OcclusionMaps:
    """The things that can occlude the glasses, as images (h, w) on the grid of a viewport."""

    view: Viewport
    depth: np.ndarray  # depth of the face in px
    skin: np.ndarray  # where the face is visible and can receive a shadow
    occluders: np.ndarray  # (h, w, 3) hair, hair in front of the face, other occluders
    # How much (2,) hair covers the left and the right ear. The arms go under such long hair, but over short hair.
    covered_ears: np.ndarray
    scale: float  # the distance between the eyes in px, as seen from the front

    @classmethod
    def from_head(cls, head: Head, view: Viewport, pose: Pose, model: GlassesModel) -> OcclusionMaps:
        """Compute the maps of one frame, given the pose of the glasses."""
        template = load_template()
        masks = head.masks
        raster = rasterise(view.local(head.points), template.triangles[template.is_face], view.grid)
        face = blur(silhouette(head.in_masks, masks.face.shape), 2)
        hair = opacity(masks.hair)
        occluders = hair, hair * ramp(face, (0.6, 1)), in_front(masks, hair=False) * ramp(face, (0.05, 0.5))
        lobes = pose.to_image((model.ear + EAR_LOBE_OFFSET) * np.array([MIRROR, [1, 1, 1]]))[:, :2]
        in_crop = transform(source_to_crop(head.quad, len(hair)), lobes).tolist()
        covered = ramp(np.array([cv2.getRectSubPix(hair, (7, 7), lobe).mean() for lobe in in_crop]), (0.2, 0.6))
        skin = view.from_crop(masks.face, head.quad)
        # The mesh doesn't cover all of a turned face, so the parser's face mask fills in. Only its certain part is
        # used, because its soft edge extends beyond the face and would hide the far rim.
        fallback_depth = np.where(skin > 0.9, np.median(head.points[:, 2]), 1e6)
        depth = np.where(raster.index >= 0, raster.interpolate(head.points[:, 2:])[..., 0], fallback_depth)
        return cls(view, depth, skin, view.from_crop(cv2.merge(occluders), head.quad), covered, pose.scale)

    def visibility(self, points: np.ndarray, in_head: np.ndarray) -> np.ndarray:
        """Return the visibility (N,) in [0, 1] of points (N, 3), given both in frame pixels and in head coordinates."""
        x, y = np.rint(self.view.local(points)[:, :2]).astype(int).clip(0, np.array(self.skin.shape[::-1]) - 1).T
        hair, over_face, occluder = self.occluders[y, x].T
        under_hair = hair * self.covered_ears.take(in_head[:, 0] > 0)
        hair = over_face + ramp(in_head[:, 2], (-0.1, 0.2)) * (under_hair - over_face)
        return (1 - ramp((points[:, 2] - self.depth[y, x]) / self.scale, DEPTH_TOLERANCE)) * (1 - hair) * (1 - occluder)
