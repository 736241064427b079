"""Surface and accessory layers on the template's face."""

from dataclasses import replace

import numpy as np
import pytest
from scipy.spatial.transform import Rotation
from template_face import geometry_of

from tempcons.base.frames import Frames
from tempcons.compositing.baking.glasses_fit import X, Y, fit_lens
from tempcons.compositing.layers.accessory import NOSE, Glasses
from tempcons.compositing.layers.displacement import fit_displacement
from tempcons.compositing.layers.glasses_model import GlassesModel, LensShape
from tempcons.compositing.layers.surface import CHART, Surface
from tempcons.compositing.reference_frames import MAX_PER_SCENE, select_references
from tempcons.faces import mesh
from tempcons.faces.aligned import Aligned
from tempcons.faces.pose import Pose
from tempcons.faces.template import load_template
from tempcons.video.buffer import RgbBuffer

GREY = np.full((320, 320, 3), 150, np.uint8)
SHAPE = load_template().shape.astype(float)


def geometry_at_yaws(*degrees, **options):
    poses = [
        Pose(Rotation.from_euler("y", yaw, degrees=True).as_matrix(), 70, np.array([160, 130, 0])) for yaw in degrees
    ]
    count = len(poses)
    aligned = Aligned(
        Frames(np.stack([GREY] * count)), np.arange(count), *np.zeros((2, count, 4, 2)), np.ones(count, bool), (), "a"
    )
    return geometry_of(aligned, np.stack([pose.to_image(SHAPE) for pose in poses]), **options)


def painted(layer, geometry, pixels):
    frame = RgbBuffer(pixels)
    layer.render(geometry.head(0), frame)
    return frame.pixels


def intensity_at(image, point):
    return image[round(point[1]), round(point[0])].mean()


@pytest.fixture(scope="module")
def dark():
    still = fit_displacement(SHAPE[None], SHAPE[None], SHAPE[None], np.ones(1))
    surface = Surface(np.full((CHART, CHART, 3), -0.5, np.float32), np.zeros((CHART, CHART, 3), np.float32), still)
    return Surface.from_arrays(surface.to_arrays())


@pytest.fixture(scope="module")
def glasses():
    model = GlassesModel(LensShape(), -0.37, (1.16, -0.04, 1.17))
    colours = np.outer([0.1, 0.95, 1, 0], np.ones(3))
    return Glasses.from_arrays(Glasses(model, SHAPE[NOSE].mean(0), *colours, 0.5).to_arrays())


def test_a_surface_scales_with_the_light_and_spares_eyes_and_background(dark):
    geometry = geometry_at_yaws(20)
    points = geometry.points[0]
    bright = painted(dark, geometry, GREY)
    dim = painted(dark, geometry, GREY // 5)
    assert (intensity_at(bright, points[205]), intensity_at(dim, points[205])) == pytest.approx((75, 15), abs=1)
    assert intensity_at(bright, points[mesh.LEFT_EYE].mean(0)) == 150
    assert (bright[:20] == 150).all()


@pytest.mark.parametrize("masks", [(0, 0, 1, 0), (1, 1, 0, 0)], ids=["occluder", "hair"])
def test_hair_and_objects_occlude_the_layers(dark, glasses, masks):
    geometry = geometry_at_yaws(0, masks=masks)
    np.testing.assert_array_equal(painted(dark, geometry, GREY), GREY)
    assert (
        painted(glasses, geometry, GREY)[:, 110:210].min()
        > 140
        > 60
        > painted(glasses, geometry_at_yaws(0), GREY).min()
    )


def test_lips_close_even_if_the_edit_parts_them():
    upper, lower = mesh.opposite_points(mesh.INNER_LIPS)
    closed = SHAPE.copy()
    closed[lower] = closed[upper]
    smiling = SHAPE.copy()
    smiling[mesh.INNER_LIPS, 0] *= 1.2
    smiling[lower, 1] += 0.1
    moved = closed + fit_displacement(SHAPE[None], SHAPE[None], smiling[None], np.ones(1)).of(closed)
    np.testing.assert_allclose(moved[lower], moved[upper], atol=1e-6)
    assert np.ptp(moved[mesh.INNER_LIPS, 0]) > 1.15 * np.ptp(closed[mesh.INNER_LIPS, 0])


@pytest.mark.parametrize("degrees", [-45, 45])
def test_the_near_arm_reaches_the_ear_and_the_head_hides_the_far_one(glasses, degrees):
    geometry = geometry_at_yaws(degrees)
    image = painted(glasses, geometry, GREY)
    pose = geometry.pose(0)
    points = glasses.model.frame.points
    x, _, z = points.T
    near_side = x * pose.view[0] < 0  # the far point is seen through the middle of a lens
    near = pose.to_image(points[near_side & (abs(z - 0.9) < 0.07)].mean(0))
    far = pose.to_image(points[~near_side & (abs(z - 0.3) < 0.07)].mean(0))
    assert intensity_at(image, near) < 70
    assert intensity_at(image, far) > 130


def test_glasses_blur_with_the_motion(glasses):
    still = geometry_at_yaws(0)
    sharp = painted(glasses, still, GREY).astype(int)
    blurred = painted(glasses, replace(still, velocity=np.array([[900.0, 0]])), GREY).astype(int)
    assert abs(np.diff(blurred, axis=1)).max() < 0.4 * abs(np.diff(sharp, axis=1)).max()


def test_the_shape_of_a_rim_is_recovered():
    true = LensShape(gap=0.16, y=0.05, half_width=0.38, half_height=0.26)
    lens, rim, tint = fit_lens((abs(true.level(X, Y) - 1) < 0.08).astype(np.float32))
    assert lens[:4] == pytest.approx(true[:4], abs=0.015)
    assert rim > 0.7
    assert abs(tint) < 0.1


def test_reference_frames_are_few_and_cover_the_poses():
    chosen = select_references(geometry_at_yaws(*np.linspace(-40, 40, 81))).tolist()
    assert len(chosen) == MAX_PER_SCENE
    assert {0, 40, 80} <= set(chosen)
