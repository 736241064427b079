"""The smoother of meshes, and the rasteriser."""

import numpy as np
import pytest

from tempcons.faces.mesh import POINTS
from tempcons.faces.mesh_tracking import LEAST_WEIGHT, Measurement, MeshSmoother, Step
from tempcons.faces.raster import fragments, rasterise
from tempcons.faces.template import load_template


def test_each_released_mesh_is_the_least_squares_solution_of_the_frames_so_far():
    random = np.random.default_rng(0)
    count = 9
    lag = 3
    measured = random.normal(size=count)
    motion = random.normal(size=count)
    links = random.uniform(1, 30, count)
    confidence = random.uniform(0, 1, count)
    smoother = MeshSmoother()
    for t in range(count):
        step = Step(np.full((POINTS, 3), motion[t]), np.full(POINTS, links[t])) if t else None
        smoother.add(Measurement(np.full((POINTS, 3), measured[t]), confidence[t]), step)
        if t >= lag:
            weights = np.sqrt(np.concatenate([LEAST_WEIGHT + confidence[: t + 1] ** 2, links[1 : t + 1]]))
            rows = np.vstack([np.eye(t + 1), np.diff(np.eye(t + 1), axis=0)]) * weights[:, None]
            solution = np.linalg.lstsq(rows, weights * np.concatenate([measured[: t + 1], motion[1 : t + 1]]))[0]
            assert [points[0, 0] for points in smoother.release(1)] == pytest.approx(solution[t - lag :])


def test_a_mesh_covers_each_pixel_once_and_interpolates_linearly():
    template = load_template()
    points = template.uv.astype(float) * 300 - 40  # beyond all sides
    pixels, _ = fragments(points, template.triangles, (200, 220))
    raster = rasterise(points, template.triangles, (200, 220))
    assert len(set(pixels.tolist())) == len(pixels)
    assert (raster.index[30:170, 30:190] >= 0).all()
    y, x = np.nonzero(raster.index >= 0)
    np.testing.assert_allclose(raster.interpolate(points)[y, x], np.column_stack([x, y]), atol=0.01)


def test_the_nearer_triangle_wins_and_back_faces_are_culled():
    points = np.array([[x, y, z] for z in (5, 1, 0) for x, y in ((0, 0), (9, 0), (0, 9))], float)
    assert rasterise(points, np.array([[3, 4, 5], [0, 1, 2], [6, 8, 7]]), (10, 10)).index[2, 2] == 0
