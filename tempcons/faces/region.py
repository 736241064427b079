"""The regions of the eyes and the mouth in an aligned crop."""

from typing import Literal

Rectangle = tuple[tuple[float, float], tuple[float, float]]
# Rows and columns, as fractions of the crop's side.
EYES, MOUTH = ((0.40, 0.55), (0.22, 0.78)), ((0.63, 0.84), (0.34, 0.66))
Part = Literal["eyes", "face", "head"]  # each region lies within the next


def rectangle(region: Rectangle, size: int) -> tuple[slice, slice]:
    """Convert a region such as EYES or MOUTH to row and column slices of a crop of side ``size``."""
    (top, bottom), (left, right) = ((round(first * size), round(last * size)) for first, last in region)
    return slice(top, bottom), slice(left, right)
