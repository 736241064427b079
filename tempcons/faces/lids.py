"""Eyelids from MediaPipe's iris network. The face mesh alone reads a closed eye as more than half open.

Source: Ablavatski et al., "Real-time Pupil Tracking from Monocular Video for Digital Puppetry", 2020. The network is
Google's, Apache-2.0.
"""

import cv2
import numpy as np

from tempcons.faces import mesh
from tempcons.faces.template import load_template
from tempcons.networks.lite import load_lite

WEIGHTS = "eye-landmarks"
INPUT_PX = 64
MARGIN = 2.3  # side of the network's input relative to the eye's width, as in its training
# The points of the left eye in the network's order: the lower lid from the outer corner to the inner, then the upper.
CONTOUR = np.array([33, 7, 163, 144, 145, 153, 154, 155, 133, 246, 161, 160, 159, 158, 157, 173])
INNER_CORNER = 8
# The network's lids replace the mesh's as an eye's width grows over these fractions of its width in a frontal view.
WIDTH_RAMP = 0.45, 0.65


def refine_lids(image: np.ndarray, points: np.ndarray) -> np.ndarray:
    """Return a mesh (468, 3) whose lids are raised or lowered to where they are in a uint8 RGB image (H, W, 3).

    No other point moves: the head's pose is fitted to the skin around the eyes, and must not nod with a blink.

    Raises:
        WeightsError: the network's file is missing or damaged.
    """
    template = load_template()
    points = points.copy()
    scale = template.pose_of(points).scale
    for contour, side in ((CONTOUR, 1), (template.mirror[CONTOUR], -1)):  # the network sees the right eye mirrored
        corners = contour[[0, INNER_CORNER]]
        outer, inner = points[corners, :2]
        frontal_outer, frontal_inner = template.shape[corners]
        frontal_width = scale * np.linalg.norm(frontal_outer - frontal_inner)
        weight = np.interp(np.linalg.norm(inner - outer) / frontal_width, WIDTH_RAMP, (0, 1))
        if not weight:
            continue
        across = (inner - outer) * MARGIN / INPUT_PX
        down = side * np.array([-across[1], across[0]])
        window = np.column_stack([across, down, (outer + inner - INPUT_PX * (across + down)) / 2])
        rows = max(load_lite(WEIGHTS)(mesh.window_pixels(image, window, INPUT_PX)), key=np.size).reshape(-1, 3)[:, 1]
        mesh_rows = cv2.transform(points[None, contour, :2], cv2.invertAffineTransform(window))[0, :, 1]
        points[contour, :2] += weight * np.outer(rows[: len(contour)] - mesh_rows, down)
    return points
