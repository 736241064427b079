"""A flat face whose parts are known, for layers that need no generator."""

import numpy as np

from tempcons.faces import mesh
from tempcons.faces.head import MASK_PX, Head, Masks
from tempcons.faces.mesh_tracking import head_quad
from tempcons.faces.raster import fill_polygon
from tempcons.faces.template import load_template
from tempcons.video.buffer import RgbBuffer

SIZE, SCALE = (400, 320), 100
LIGHT_SKIN = np.array([205, 150, 130])
DARK_SKIN = np.array([95, 68, 58])
LOWER_LIP, CHEEK, CHIN = 16, 50, 199  # mesh points


def face(skin=LIGHT_SKIN, lips_off_by=0):
    """Return a head with parted lips and its image (H, W, 3) float."""
    points = SCALE * load_template().shape.astype(np.float64) + [160, 150, 0]
    points[points[:, 1] > points[13, 1] + 3, 1] += 10
    ones = np.ones((MASK_PX, MASK_PX), np.float32)
    head = Head(points, np.zeros(2), 1.0, head_quad(points), skin + 1.0, Masks(ones, 0 * ones, 0 * ones, 0 * ones))
    image = np.tile(skin.astype(float), (*SIZE, 1))
    image[:, :30] = 240, 240, 240
    image[:, -30:] = 60, 200, 60
    for contour, colour in ((mesh.OUTER_LIPS, skin * [0.9, 0.7, 0.8]), (mesh.INNER_LIPS, [225, 220, 205])):
        image += fill_polygon(points[contour] - [0, lips_off_by, 0], SIZE)[..., None] * (colour - image)
    return head, image


def painted(layer, head, image, amount=1.0):
    frame = RgbBuffer(image.round().clip(0, 255).astype(np.uint8))
    layer.fitted_to(head, frame).render(head, frame, amount)
    return frame.pixels.astype(float)


def near(head, index, radius=1):
    x, y = head.points[index, :2].round().astype(int)
    return np.s_[y - radius : y + radius + 1, x - radius : x + radius + 1]


def noisy(image, deviation=2):
    return image + np.random.default_rng(0).normal(0, deviation, (*SIZE, 1))
