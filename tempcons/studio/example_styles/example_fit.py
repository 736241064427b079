"""Check whether a style can be learned from an example, before any time is spent on it."""

from dataclasses import dataclass

import numpy as np

from tempcons.base.arrays import blur
from tempcons.compositing.image_ops import grown
from tempcons.compositing.style_layer.frame_filter import CROP_PX, luma
from tempcons.editing.styles.portrait import ALIGNED_LANDMARKS, GRID, AlignedPortrait
from tempcons.faces import mesh
from tempcons.faces.mesh_detection import find_mesh
from tempcons.faces.mesh_tracking import MIRROR_ERROR
from tempcons.faces.raster import fill_polygon, silhouette
from tempcons.faces.template import load_template
from tempcons.studio.example_styles.example_faces import shaded
from tempcons.studio.example_styles.example_hair import FEATURE_PX, hair_on_face
from tempcons.video.buffer import RgbBuffer

# In these two pairs, an example below the first value is left out, and one below the second is used with a warning.
EYE_DISTANCES_PX = 24, 40  # a portrait of 256 px has about 60
MESH_FITS = 0.25, 0.5  # photos, paintings and 3D characters have 0.8 or more, bare outlines 0.5, anime less than 0.1
# An example with a lower ``sharpness`` gets a warning, such as one enlarged from 48 px. Soft paintings reach 0.44.
MIN_SHARPNESS = 0.38
MAX_HAIR = 0.5  # an example gets a warning if hair covers more than this fraction of the face
# The mesh is fitted again from starting points with these offsets, as fractions of the crop.
SHIFTS = (0.02, 0.02), (-0.02, 0.02), (0.0, -0.03)

KEYFRAME = (
    "restyle the person in one frame instead (`tempcons frame CLIP`), and propagate it with "
    "`tempcons paint CLIP PICTURE`, which keeps their face's shape, eyes and mouth (docs/paint.md)"
)
SHARPER = f"use a sharp picture with {EYE_DISTANCES_PX[1]} px or more between the eyes"
HUMAN = "use portraits with human proportions that show both eyes, the nose and the mouth"


@dataclass(frozen=True)
class Fault:
    """What is wrong with an example."""

    finding: str  # the rest of a sentence that begins with the example's name
    remedy: str
    is_usable: bool = False


def find_fault(portrait: AlignedPortrait, eye_distance: float) -> Fault | None:
    """Return the worst fault of an example; None if it has none.

    Args:
        eye_distance: the distance between the eyes, in px of the picture that the portrait was cropped from.
    """
    faults = []
    if eye_distance < EYE_DISTANCES_PX[1]:
        finding = f"has a small face ({int(eye_distance)} px between the eyes), which gives a blurred style"
        faults.append(Fault(finding, SHARPER, eye_distance >= EYE_DISTANCES_PX[0]))
    if (fit := mesh_fit(portrait)) < MESH_FITS[1]:
        finding = "has a face that the face mesh doesn't fit (as in anime), so its eyes and mouth would be misplaced"
        faults.append(Fault(finding, HUMAN, fit >= MESH_FITS[0]))
    if sharpness(portrait) < MIN_SHARPNESS:
        faults.append(Fault("is blurred or enlarged, which gives a blurred style", SHARPER, is_usable=True))
    if hair_on_face(portrait)[silhouette(portrait.points, GRID) > 0.5].mean() > MAX_HAIR:
        faults.append(Fault("has hair over most of its face, and hair isn't learned", HUMAN, is_usable=True))
    return min(faults, key=lambda fault: fault.is_usable, default=None)


def mesh_fit(portrait: AlignedPortrait) -> float:
    """Return in [0, 1] how confidently the mesh is found again, at the same place, from other starts.

    A single confidence says little: among all the attempts of the search, one is often high by chance.
    """
    scale = load_template().pose_of(portrait.points).scale
    fits = []
    for version in portrait.pixels, shaded(portrait.pixels):
        meshes = [find_mesh(RgbBuffer(version), (ALIGNED_LANDMARKS + shift) * CROP_PX).measurement for shift in SHIFTS]
        drift = np.mean([np.linalg.norm((again.points - portrait.points)[:, :2], axis=1) for again in meshes]) / scale
        fits.append(np.mean([again.confidence for again in meshes]) / (1 + (drift / MIRROR_ERROR) ** 4))
    return float(max(fits))


def sharpness(portrait: AlignedPortrait) -> float:
    """Return the fine contrast of eyes and lips over their coarse contrast. Skin doesn't count: it may be flat."""
    openings = np.any([fill_polygon(portrait.points[contour], GRID) > 0.5 for contour in mesh.OPENINGS], axis=0)
    features = grown(openings, FEATURE_PX + 4)
    brightness = luma(portrait.image)
    fine = (blur(brightness, 1.5) - blur(brightness, 3.0))[features].std()
    coarse = (blur(brightness, 4.0) - blur(brightness, 8.0))[features].std()
    return float(fine / (coarse + 1e-6))
