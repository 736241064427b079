"""Labels for the head parser, from MediaPipe's mesh, hair and person networks (Apache-2.0) and our hat classifier.

The teachers correct each other: the hair network takes dark faces and brims for hair, which the mesh and the hat
classifier reveal. Where they leave a class in doubt, its loss weight is 0. Lengths are eye distances.
"""

from dataclasses import dataclass
from pathlib import Path

import cv2
import numpy as np
import torch
from scipy.special import expit, logit

from experiments.weights.classifier import in_batches, read_faces
from tempcons.base.arrays import blur
from tempcons.compositing.image_ops import disc, is_monochrome, ramp
from tempcons.faces import mesh
from tempcons.faces.attributes import attribute_features
from tempcons.faces.masks.hands import HandTracker
from tempcons.faces.masks.parsing import load_parser, parse
from tempcons.faces.masks.person import PERSON_SIZE, PERSON_WEIGHTS
from tempcons.faces.mesh_detection import HeadImage
from tempcons.faces.raster import fill_polygon, silhouette
from tempcons.faces.template import load_template
from tempcons.networks.family import load_own_encoder
from tempcons.networks.head_parser_lite import SIZE
from tempcons.networks.lite import LiteNetwork, load_lite
from tempcons.networks.weights.assets import load_asset
from tempcons.studio.effects.layers.scalp import SKULL

TEACHER_PX = 512  # side of the hair network's input
VIEWS = (104, 1), (136, -1)  # padding in px and mirroring of the inputs whose logits are averaged
HAIR_LOGIT = 0.6  # below it, the hair network also marks skin and clothes
FACE_BRIGHTNESS = 0.55  # darker portraits are brightened to this for the teachers
MAX_HAIR_ON_SKIN = 0.2  # fraction of the cheeks and nose; with more, the hair network has failed
MAX_HAIR_ON_HAT = -1.0  # height above which a person with a hat shows no hair
HAT_SCORES = -0.1, 0.0  # of the classifier: below the first there is no hat, above the second there is one
CHEEKS_AND_NOSE = [116, 117, 6, 346, 345, 280, 4, 50]  # a polygon of mesh points
EARS = np.array([[x, y, z] for x in (-1.5, 1.5) for y in (-0.3, 0.9) for z in (0.9, 1.6)])
NECK = np.array([[x, y, z] for x in (-1.0, 1.0) for y in (0.5, 2.8) for z in (0.4, 1.7)])
SHAPE = SIZE, SIZE


@dataclass(frozen=True)
class Portraits:
    """N photographs with their labels."""

    images: np.ndarray  # (N, S, S, 3) uint8
    meshes: np.ndarray  # (N, 468, 3) px
    masks: np.ndarray  # (N, S, S, 4) uint8: hair, skin outside the face, headwear, background
    weights: np.ndarray  # (N, S, S, 4) uint8: how certain each of them is
    has_glasses: np.ndarray  # (N,) bool


def predict_hair(network: LiteNetwork, image: np.ndarray) -> np.ndarray:
    """Return the probability of hair (S, S) in an image (S, S, 3) in [0, 1]."""
    logits = []
    for border, side in VIEWS:
        large = cv2.resize(image[:, ::side], (TEACHER_PX - 2 * border,) * 2, interpolation=cv2.INTER_CUBIC)
        # Sharpened and on plain grey: the network takes blur and repeated edge pixels for strands.
        large = np.pad(2 * large - blur(large, 2), [(border, border), (border, border), (0, 0)], constant_values=0.5)
        output = network(np.pad(large, [(0, 0), (0, 0), (0, 1)]))[0][border:-border, border:-border]
        logits.append(cv2.resize(output[..., 1] - output[..., 0], SHAPE, interpolation=cv2.INTER_AREA)[:, ::side])
    # The packaged parser errs in other places than the hair network, so their mean is better than either.
    parsed = [parse(load_parser(), 255 * image[:, ::side])[:, ::side, 1] for _, side in VIEWS]
    return expit(1.5 * (np.mean(logits, axis=0) - HAIR_LOGIT).clip(-2, 2) + 2 * logit(np.mean(parsed, axis=0)))


def predict_person(image: np.ndarray) -> np.ndarray:
    """Return the probability of a person (S, S) in an image (S, S, 3) in [0, 1]."""
    side = (PERSON_SIZE[0] - SIZE) // 2
    top = PERSON_SIZE[1] - SIZE
    padded = np.pad(image, [(top, 0), (side, side), (0, 0)], "edge")
    masks = [load_lite(PERSON_WEIGHTS)(padded[:, ::mirror].copy())[0][top:, ::mirror, 0] for mirror in (1, -1)]
    return np.mean(masks, axis=0)[:, side:-side]


def skin_likeness(image: np.ndarray, sample: np.ndarray) -> np.ndarray:
    """Return how well (S, S) in [0, 1] each colour matches those in a bool mask. Skin in a shadow matches too."""
    red, green, blue = cv2.split(np.log(blur(image, 0.8) + 0.03))
    features = np.dstack([red - green, blue - green, (red + green + blue) / 3])
    offsets = features - np.median(features[sample], axis=0)
    # Shadows on skin are darker and redder than its lit parts.
    offsets[..., 0] += 0.1 * offsets[..., 2].clip(-1, 0)
    tolerances = np.where(offsets > 0, [0.26, 0.16, 0.7], [0.17, 0.22, 1.3])
    return 1 - ramp(np.linalg.norm(offsets / tolerances, axis=2), (0.9, 1.3))


def label_portrait(
    network: LiteNetwork, pixels: np.ndarray, points: np.ndarray, hat_score: float, has_beard: bool
) -> tuple[np.ndarray, np.ndarray]:
    """Return the masks and weights (S, S, 4) in [0, 1] of a portrait (S, S, 3) uint8; see :class:`Portraits`."""
    template = load_template()
    image = pixels / np.float32(255)
    pose = template.pose_of(points)
    cheeks = fill_polygon(points[CHEEKS_AND_NOSE], SHAPE) > 0.5
    bright = image ** min(float(np.log(FACE_BRIGHTNESS) / np.log(image[cheeks].mean().clip(0.02, 0.9))), 1)
    hair = predict_hair(network, bright)
    face = silhouette(points, SHAPE)
    person = np.maximum(predict_person(bright), face)
    hair *= ramp(cv2.dilate(person, disc(5)), (0.1, 0.5))
    person = np.maximum(person, hair)
    rows, columns = np.indices(SHAPE, np.float32)
    centre = pose.to_image(np.array([0, 0, 0.4]))
    down = pose.rotation[:2, 1] / pose.scale
    height = (columns - centre[0]) * down[0] + (rows - centre[1]) * down[1]

    hair_weight = 0.2 + 0.8 * np.abs(2 * hair - 1)
    headwear = np.zeros(SHAPE)
    likeness = skin_likeness(image, cheeks)
    if hair[cheeks].mean() > MAX_HAIR_ON_SKIN:
        hair_weight = np.maximum(face * (height > -0.3), 1 - hair)
        hair = hair * (1 - face)
    hair *= 1 - likeness * cv2.erode(face, disc(9)) * (height > 0.2)
    if has_beard:  # a beard belongs to the face
        chin = points[template.shape[:, 1] > 0.4]
        hair *= 1 - silhouette(np.concatenate([chin, chin + 0.6 * pose.scale * pose.rotation[:, 1]]), SHAPE)
    head = np.maximum(*(silhouette(pose.to_image(part), SHAPE) for part in (np.vstack([SKULL, EARS]), NECK)))
    skin = likeness * person * (1 - hair) * (1 - face)
    headwear_weight = np.ones(SHAPE)
    if hat_score > HAT_SCORES[0]:
        crown = height < MAX_HAIR_ON_HAT
        above_eyes = height < -0.2
        covered = person * (1 - face) * (1 - likeness * ~crown)
        brim_or_hair = hair * above_eyes * ~crown
        hair_weight = hair_weight * (1 - brim_or_hair)
        headwear = covered * above_eyes
        headwear_weight = np.where(above_eyes, 1 - brim_or_hair, 1 - covered * (1 - hair))  # a hood or a collar
        if hat_score > HAT_SCORES[1]:
            hair = hair * ~crown
            skin = skin * ~crown
        else:
            hair_weight = hair_weight * (1 - hair * crown)
            headwear_weight = 1 - covered
    skin_weight = (1 - skin * (1 - head)) * np.maximum(face, hair_weight * (not is_monochrome(pixels)))
    masks = np.dstack([hair, skin, headwear, 1 - person])
    return masks, np.dstack([hair_weight, skin_weight, headwear_weight, np.abs(2 * person - 1)])


def find_hands(pixels: np.ndarray) -> list[np.ndarray]:
    """Return the landmarks (21, 2) of each hand in a picture (S, S, 3) uint8, also of those that its edge cuts off."""
    border = len(pixels) // 4
    padded = np.pad(pixels, [(border, border), (border, border), (0, 0)])
    image = HeadImage(padded, np.s_[:, :], np.array([[1.0, 0, -border], [0, 1, -border]]))
    return HandTracker()(image, np.zeros(2), np.inf, search=True)


@torch.no_grad()
def label_portraits(folder: Path, teacher: Path, every: int) -> Portraits:
    """Label those of every ``every``-th portrait that show one face and no hand, which would be labelled as face."""
    hair_network = LiteNetwork(teacher.read_bytes())
    mesh_network = mesh.predict
    initial_mesh = load_template().shape * SIZE / 4 + [SIZE / 2, 0.47 * SIZE, 0]
    images, rows = read_faces(folder, every)
    encoder = load_own_encoder()[0]
    classifier = load_asset("attributes", "classifiers").tensors["hat"]
    hat_scores = in_batches(lambda batch: attribute_features("hat", encoder, batch) @ classifier, images)
    kept = []
    for image, row, score in zip(images.permute(0, 2, 3, 1).contiguous().numpy(), rows, hat_scores, strict=True):
        if (row["faces"], row["mouth_hidden"]) != ("1", "0") or find_hands(image):
            continue
        points, presence = mesh_network(image, mesh.face_window(mesh_network(image, mesh.face_window(initial_mesh))[0]))
        if presence > 0.5:
            labels = label_portrait(hair_network, image, points, float(score), float(row["beard"]) > 0.2)
            masks, weights = (np.rint(255 * part).astype(np.uint8) for part in labels)
            kept.append((image, points.astype(np.float32), masks, weights, row["glasses"] != "NoGlasses"))
    return Portraits(*map(np.stack, zip(*kept, strict=True)))
