"""Which part of a crop is face, by its landmarks, and soft masks on the crop's grid.

Lengths are shares of the crop's side, so that a setting means the same for every generator.
"""

import cv2
import numpy as np

from tempcons.faces.crop import face_axes, source_to_crop, transform
from tempcons.results import Aligned

FACE_WIDTH = 1.0  # half width of a face in eye distances
TURN = 0.8  # the more the nose points aside, the farther the face reaches on the other side
JAW = 4.0  # and the wider are cheek and jaw in eye distances, which shrink
NARROWING = 0.25  # towards the chin, and wider above
FACE_HEIGHT = 1.5  # half height in eye-to-mouth distances
FACE_CENTRE = 0.45  # from the eyes towards the mouth
MOUTH_WIDTH, LIFTED = 0.85, 0.8  # in eye distances; how far a smile lifts its corners as it widens it: the chin stays
FOREHEAD = 0.7  # above the brows, in eye-to-mouth distances
BRIM = 0.65  # of a hat, above the eyes, in eye distances
AROUND_JAW, EARS = 0.07, 0.3  # of the side; eye distances below the eyes, from where on the "jaw" has that margin
HAIR = 1.2, 1.33  # size of the head with its hair, in that of the face
OUTLINE = 0.06  # how far a border moves to meet an outline, as a share of the crop's side
EYE = 0.25, 0.11  # half width and half height, in eye distances
# From the eyes towards the mouth, and to either side, in the larger of the eye and the eye-to-mouth distance: what is
# around the eyes, from ear to ear and from above the brows to the nose; where the rims and arms of glasses are that an
# edit puts on, and the arms of those that somebody may wear.
AROUND_EYES = {
    "eyes": (-0.55, 0.7, 1.45),
    "rims": (-0.25, 0.65, 1.15),
    "arms on": (-0.25, 0.12, 0.8),
    "arms off": (-0.25, 0.28, 1.7),
}
LONGER_ARM = 4.0, 0.9  # how much farther an arm shows, by how far the nose points to the other side, and at most
FAR_LENS = 3.0, 0.5  # likewise how much lower, on the side of the nose, where a lens stands out from the face
BROWS = slice(17, 27)  # of 68 points
Rectangle = tuple[tuple[float, float], tuple[float, float]]
# Rows and columns of an aligned crop, as shares of its side.
EYES, MOUTH = ((0.40, 0.55), (0.22, 0.78)), ((0.63, 0.84), (0.34, 0.66))


def region_of(aligned: Aligned, at: int, size: int, region: str) -> np.ndarray:
    """(S, S) bool of one aligned frame: a region of it.

    Args:
        region: "crop", "head", "face", "below hat", "jaw", "both eyes", "glasses", or one of AROUND_EYES.
    """
    if region == "crop":
        return np.ones((size, size), bool)
    if region == "both eyes":
        return both_eyes(aligned.landmarks[at], aligned.quads[at], size)
    if region == "glasses":
        return region_of(aligned, at, size, "rims") | region_of(aligned, at, size, "arms on")
    if region in AROUND_EYES:
        return around_eyes(aligned.landmarks[at], aligned.quads[at], size, region)
    found = face_region(aligned.landmarks[at], aligned.quads[at], size)
    if region in ("below hat", "jaw"):
        _, down, _ = from_between_eyes(aligned.landmarks[at], aligned.quads[at], size)
        return found & (down > -BRIM) if region == "below hat" else dilated(found, AROUND_JAW) & (down > EARS)
    return with_hair(found) if region == "head" else found


def rectangle(part: Rectangle, size: int) -> tuple[slice, slice]:
    """Rows and columns, in px, of EYES or MOUTH in a crop of side ``size``."""
    (top, bottom), (left, right) = ((round(first * size), round(last * size)) for first, last in part)
    return slice(top, bottom), slice(left, right)


def nose_aside(landmarks: np.ndarray) -> float:
    """How far a face is turned: eye distances by which the nose's tip is to the right of between the eyes."""
    eyes, eye_to_eye, _ = face_axes(landmarks)
    return float((landmarks[2 if len(landmarks) == 5 else 30] - eyes) @ eye_to_eye / (eye_to_eye @ eye_to_eye))


def around_eyes(landmarks: np.ndarray, quad: np.ndarray, size: int, region: str = "eyes") -> np.ndarray:
    """(S, S) bool: one of :data:`AROUND_EYES`."""
    top, bottom, side = AROUND_EYES[region]
    matrix = source_to_crop(quad, size)
    eyes, eye_to_eye, eye_to_mouth = face_axes(landmarks)
    x, y = _from_point(transform(matrix, eyes), size)
    across, down = matrix[:, :2] @ eye_to_eye, matrix[:, :2] @ eye_to_mouth
    width = max(np.linalg.norm(across), np.linalg.norm(down))  # a face turned aside has its eyes close together
    u = (x * across[0] + y * across[1]) / (np.linalg.norm(across) * width)
    v = (x * down[0] + y * down[1]) / (down @ down)
    if region == "arms on":
        aside = nose_aside(landmarks)
        side = side + (-LONGER_ARM[0] * aside * np.sign(u)).clip(0, LONGER_ARM[1])
        far_lens = (FAR_LENS[0] * aside * np.sign(u)).clip(0, FAR_LENS[1])
        side, bottom = side + far_lens / 2, bottom + far_lens
    return (abs(u) < side) & (v > top) & (v < bottom)


def both_eyes(landmarks: np.ndarray, quad: np.ndarray, size: int) -> np.ndarray:
    """(S, S) bool: both eyes with their lids, as ellipses."""
    across, down, _ = from_between_eyes(landmarks, quad, size)
    return np.hypot((abs(across) - 0.5) / EYE[0], down / EYE[1]) < 1


def from_between_eyes(landmarks: np.ndarray, quad: np.ndarray, size: int) -> tuple[np.ndarray, np.ndarray, float]:
    """(S, S) how far each pixel is to the right of between the eyes, and below, in eye distances; one of them in px."""
    matrix = source_to_crop(quad, size)
    middle, eye_to_eye, _ = face_axes(landmarks)
    across = matrix[:, :2] @ eye_to_eye
    x, y = (line / (across @ across) for line in _from_point(transform(matrix, middle), size))
    return x * across[0] + y * across[1], y * across[0] - x * across[1], float(np.linalg.norm(across))


def _from_point(point: np.ndarray, size: int) -> tuple[np.ndarray, np.ndarray]:
    """(1, S) px to the right of a point (2,), and (S, 1) below it."""
    return np.arange(size)[None] - point[0], np.arange(size)[:, None] - point[1]


def with_hair(face: np.ndarray) -> np.ndarray:
    """(S, S) bool: the region of a face (S, S), and the same stretched to the sides and upwards from the chin."""
    rows, columns = np.nonzero(face)
    middle, chin = columns.mean(), rows.max()
    across, up = HAIR
    matrix = np.array([[across, 0, middle * (1 - across)], [0, up, chin * (1 - up)]], np.float32)
    return face | cv2.warpAffine(face.astype(np.uint8), matrix, face.shape).astype(bool)


def around_jaw(face: np.ndarray) -> np.ndarray:
    """(S, S) bool: what is left and right of the lower part of a face (S, S)."""
    rows = np.nonzero(face.any(1))[0]
    found = dilated(face, 0.15) & ~dilated(face, 0.03)
    found[: round(rows[0] + 0.6 * (rows[-1] - rows[0]))] = False
    found[rows[-1] :] = False
    return found


def face_region(landmarks: np.ndarray, quad: np.ndarray, size: int) -> np.ndarray:
    """(S, S) bool: the face as landmarks show it.

    Args:
        landmarks: source pixels; (5, 2) give an egg from brow to chin, (68, 2) the hull of the
            points with a forehead above the brows.
        quad: (4, 2) source pixels.
    """
    matrix = source_to_crop(quad, size)
    eyes, eye_to_eye, eye_to_mouth = face_axes(landmarks)
    points, egg = landmarks, np.zeros((size, size), bool)
    if len(landmarks) == 68:
        points = np.concatenate([landmarks, landmarks[BROWS] - FOREHEAD * eye_to_mouth])
    else:  # of a face seen from the side, the egg alone would leave out the nose
        mouth, apart, below = np.linalg.norm([landmarks[4] - landmarks[3], eye_to_eye, eye_to_mouth], axis=1)
        eye_to_mouth = eye_to_mouth * (1 + LIFTED * max(0.0, mouth - MOUTH_WIDTH * apart) / below)
        across, down = matrix[:, :2] @ eye_to_eye, matrix[:, :2] @ eye_to_mouth
        aside = nose_aside(landmarks)
        half = FACE_WIDTH * np.linalg.norm(across), FACE_HEIGHT * np.linalg.norm(down)
        middle = eyes + FACE_CENTRE * eye_to_mouth - TURN * aside * eye_to_eye
        x, y = _from_point(transform(matrix, middle), size)
        cos, sin = across / np.linalg.norm(across)
        across, down = (cos * x + sin * y) / half[0], (cos * y - sin * x) / half[1]
        lower = np.where(across * aside < 0, down + 0.4, down - 0.2).clip(0, 0.5)  # the ear's side, the nose's
        across = across / (1 + JAW * min(abs(aside), 0.5) * lower)
        egg = np.hypot(across / (1 - NARROWING * down.clip(-1, 1)), down) <= 1
    hull = cv2.convexHull(transform(matrix, points).round().astype(np.int32))
    return egg | cv2.fillConvexPoly(np.zeros((size, size), np.uint8), hull, 1).astype(bool)


def fit_outline(mask: np.ndarray, image: np.ndarray) -> np.ndarray:
    """(S, S) float32 in [0, 1]: a mask (S, S) whose border moves to an outline of the image (S, S, 3) uint8 near it.

    Around each pixel the mask is fitted as a linear function of the colours: a guided filter (He et al. 2010).
    """
    window = (2 * round(OUTLINE * len(mask)) + 1,) * 2
    guide = np.dstack([image.astype(np.float32) / 255, np.ones(mask.shape, np.float32)])
    products = np.einsum("yxi,yxj->yxij", guide, guide).reshape(*mask.shape, 16)
    squares, shown = (cv2.blur(values, window)[::2, ::2] for values in (products, guide * mask[..., None]))  # smooth
    matrix = squares.reshape(*squares.shape[:2], 4, 4) + 1e-3 * np.eye(4, dtype=np.float32)
    fitted = np.linalg.solve(matrix, shown[..., None])[..., 0].repeat(2, 0).repeat(2, 1)[: len(mask), : len(mask)]
    return smoothstep(2 * np.einsum("yxi,yxi->yx", cv2.blur(fitted, window), guide) - 0.5)


def dilated(region: np.ndarray, reach: float) -> np.ndarray:
    """The region grown by ``reach`` of the side, by a square."""
    radius = round(reach * len(region))
    kernel = np.ones((2 * radius + 1, 2 * radius + 1), np.uint8)
    return cv2.dilate(region.astype(np.uint8), kernel).astype(bool)


def soften(region: np.ndarray, feather: float) -> np.ndarray:
    """(S, S) float32 in [0, 1]: 0 outside, rising smoothly to 1 over ``feather`` of the side.

    The crop's edge counts as the region's border. With ``feather`` 0 it is the region itself.
    """
    padded = np.pad(region.astype(np.uint8), 1)
    depth = cv2.distanceTransform(padded, cv2.DIST_L2, cv2.DIST_MASK_PRECISE)[1:-1, 1:-1] - 0.5
    return smoothstep((depth / max(feather * len(region), 1e-6)).astype(np.float32))


def smoothstep(x: np.ndarray) -> np.ndarray:
    """0 up to 0, 1 from 1 on, and smooth between."""
    x = np.clip(x, 0, 1)
    return x * x * (3 - 2 * x)
