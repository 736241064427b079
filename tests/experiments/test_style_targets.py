"""The painted targets that the styles are trained on."""

import numpy as np
import pytest

from experiments.style_targets import TARGETS, paint_target
from tempcons.faces import mesh
from tempcons.faces.pose import Pose
from tempcons.faces.template import load_template

OPEN = Pose(np.eye(3), 125.0, np.array([256, 240, 0])).to_image(load_template().shape)
SKIN = np.full((512, 512, 3), (120, 85, 65), np.uint8)


@pytest.mark.parametrize("style", [style for style in TARGETS if style != "sketch"])
def test_eyeballs_are_painted_only_between_open_lids(style):
    closed = OPEN.copy()
    for upper, lower in map(mesh.opposite_points, (mesh.LEFT_EYE, mesh.RIGHT_EYE)):
        closed[upper] = closed[lower]
    with_open, with_closed = (paint_target(style, SKIN, points)[225:255, 160:230, 2].max() for points in (OPEN, closed))
    assert with_open > 150 and with_closed < 110
