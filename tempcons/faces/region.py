"""Where eyes and mouth are in any aligned crop."""

Rectangle = tuple[tuple[float, float], tuple[float, float]]
# Rows and columns, as fractions of the crop's side.
EYES, MOUTH = ((0.40, 0.55), (0.22, 0.78)), ((0.63, 0.84), (0.34, 0.66))


def rectangle(part: Rectangle, size: int) -> tuple[slice, slice]:
    """Rows and columns, in px, of EYES or MOUTH in a crop of side ``size``."""
    (top, bottom), (left, right) = ((round(first * size), round(last * size)) for first, last in part)
    return slice(top, bottom), slice(left, right)
