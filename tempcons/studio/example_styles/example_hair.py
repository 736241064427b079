"""Where an example's hair lies on its face. It belongs to that character, not to the style."""

import numpy as np

from tempcons.base.arrays import blur
from tempcons.compositing.image_ops import connected_to, grown
from tempcons.editing.styles.portrait import GRID, AlignedPortrait
from tempcons.faces import mesh
from tempcons.faces.raster import fill_polygon, silhouette

# Lengths in px of an aligned portrait, whose eyes are about 125 px apart.
HAIRLINE_PX = 12  # hair that reaches no further into the mesh only frames the face
STRAND_PX = 45  # how far strands may reach beyond the parser's hair mask, which is too coarse for them
FEATURE_PX = 12  # the margin around the mesh's eyes, brows and lips: drawn ones are larger, and have lashes
MARGIN_PX = 5  # the hair's mask is dilated by this, to include its soft edge and its shadow
GAP_PX = 8  # gaps between strands are closed up to twice this width
# A brow is left out entirely if hair covers the fraction BROW_COVERED of the strip above it, since half a brow is worse
# than none. An eye or the lips are left out if hair covers the fraction COVERED of them.
BROW_COVERED, COVERED = 0.5, 0.2
ABOVE_BROW_PX = 26  # the height of the strip above a brow
COLOUR_BINS = 16


def hair_on_face(portrait: AlignedPortrait) -> np.ndarray:
    """Return a bool mask (CROP_PX, CROP_PX) of a fringe and of strands on the face, and of the features they cover.

    The parser finds the mass of the hair, and its colours find the strands that are connected to it.
    """
    masks = portrait.masks
    face = silhouette(portrait.points, GRID) > 0.5
    parsed = masks.hair > 0.5
    if not (parsed & grown(face, -HAIRLINE_PX)).any():
        return np.zeros(GRID, bool)
    brows, others = (
        [grown(fill_polygon(portrait.points[contour], GRID) > 0.5, FEATURE_PX) for contour in contours]
        for contours in (mesh.BROWS, (mesh.LEFT_EYE, mesh.RIGHT_EYE, mesh.OUTER_LIPS))
    )
    left = portrait.points[mesh.BROWS[0], 0].max()
    right = portrait.points[mesh.BROWS[1], 0].min()
    for brow in brows:  # the tip of a fringe often hangs between the brows
        brow[:, round(left) : round(right)] = False
    features = np.any(brows + others, axis=0)
    near = grown(parsed, STRAND_PX) & grown(face, FEATURE_PX)
    strands = _has_colour_of(portrait.pixels, parsed & near, face & (masks.face > 0.5) & ~features) & ~features
    hair = connected_to((parsed | strands) & near, parsed)
    # Strands that cross a brow can't be told from it, so the hair just above it decides.
    above = [_above(portrait.points[contour]) & ~features for contour in mesh.BROWS]
    covered = [np.count_nonzero(hair & strip) > BROW_COVERED * strip.sum() for strip in above]
    covered += [np.count_nonzero(hair & feature) > COVERED * feature.sum() for feature in others]
    free = np.zeros(GRID, bool)
    for feature, is_covered in zip(brows + others, covered, strict=True):
        (hair if is_covered else free)[feature] = True
    hair = grown(grown(hair, MARGIN_PX + GAP_PX), -GAP_PX)
    return hair & (parsed | ~free)


def _above(brow: np.ndarray) -> np.ndarray:
    """Return a bool mask of the forehead above the inner half of a brow (10, 3), which the temple's hair spares."""
    edge = brow[2:5, :2]
    return fill_polygon(np.concatenate([edge, edge[::-1] - [0, ABOVE_BROW_PX]]), GRID) > 0.5


def _has_colour_of(pixels: np.ndarray, first: np.ndarray, second: np.ndarray) -> np.ndarray:
    """Return where the colour of an image (H, W, 3) uint8 is more frequent in the first bool mask than the second."""
    bins = (pixels // (256 // COLOUR_BINS)) @ COLOUR_BINS ** np.arange(3)
    in_first = np.bincount(bins[first], minlength=COLOUR_BINS**3) / max(first.sum(), 1)
    in_second = np.bincount(bins[second], minlength=COLOUR_BINS**3) / max(second.sum(), 1)
    return blur((in_first > in_second)[bins].astype(np.float32), 1.0) > 0.3
