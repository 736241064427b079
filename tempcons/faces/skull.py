"""The skull as an ellipsoid, in head coordinates. The mesh covers only the face."""

import numpy as np

SKULL_CENTRE = np.array([0, -0.3, 1.15])
SKULL_RADII = np.array([1.1, 1.3, 1.35])


def skull_points(latitudes: int, longitudes: int) -> np.ndarray:
    """Return a grid of points (latitudes * longitudes, 3) on the skull."""
    latitude, longitude = np.meshgrid(np.linspace(0, np.pi, latitudes), np.linspace(0, 2 * np.pi, longitudes))
    sphere = [np.sin(latitude) * np.cos(longitude), np.cos(latitude), np.sin(latitude) * np.sin(longitude)]
    return SKULL_CENTRE + SKULL_RADII * np.stack(sphere, axis=2).reshape(-1, 3)
