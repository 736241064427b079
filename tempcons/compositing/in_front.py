"""What is in front of the face: a hand, a microphone, hair in the wind.

The codes of a clip hold the person alone. So the generator's frames differ from the source by much the same in all
frames, and by something else where a thing hides the face for a while; there the source is not as usual either.
"""

from collections.abc import Callable

import cv2
import numpy as np

from tempcons.compositing.filters import disc, gray, pieces_with
from tempcons.compositing.smoothing import largest
from tempcons.faces.region import rectangle, region_of
from tempcons.results import Aligned

GRID, FRAMES = 128, 24  # px: side at which it is looked for; frames that show the usual difference
BLUR, SMALLEST = 2.0, 9  # px: eyes and lips are never drawn quite as they are, and smaller than what this finds
SURE, MAYBE = 22.0, 10.0  # levels: a thing reaches from where it is sure to where it may be
COLOUR = 1.8  # how much more it counts than brightness, which the codes imitate in part
OPEN_MOUTH = (0.62, 0.9), (0.38, 0.62)  # rows and columns
ON_CHEEKS = 0.35  # share of a thing before the mouth that is left and right of that, at least
HOLES, AROUND = 15, 5  # px


InFront = Callable[[int], np.ndarray]
"""From the position of a frame to (GRID, GRID) in [0, 1], 1 where something hides the face."""


def find_in_front(aligned: Aligned, drawn: Callable[[int], np.ndarray]) -> InFront:
    """What hides the face in each frame of a clip.

    Args:
        drawn: from the position of a frame to what the generator draws without the edit, (S, S, 3) uint8.
    """

    def difference(at: int) -> np.ndarray:
        """(GRID, GRID, 6): the source less what is drawn, and the source."""
        shown, person = (
            cv2.resize(take(at), (GRID, GRID), interpolation=cv2.INTER_AREA) for take in (aligned.frames.take, drawn)
        )
        return cv2.GaussianBlur(np.dstack([shown.astype(np.float32) - person, shown]), (0, 0), BLUR)

    usual: dict[int, np.ndarray] = {}
    for scene in aligned.scenes:
        some = np.linspace(scene[0], scene[-1], min(FRAMES, len(scene))).round().astype(int).tolist()
        usual |= dict.fromkeys(scene, np.median([difference(at) for at in some], axis=0))

    def in_front(at: int) -> np.ndarray:
        undrawn, changed = (_strength(part, usual[at][..., 3:]) for part in np.dsplit(difference(at) - usual[at], 2))
        unusual, face = np.minimum(undrawn, changed), region_of(aligned, at, GRID, "face")
        # On the edge of the face, most of a hand is next to it.
        sure = cv2.erode((unusual > SURE).astype(np.uint8), disc(SMALLEST)) > 0
        found = _without_mouth(pieces_with(unusual * face > MAYBE, sure), sure)
        whole = cv2.dilate(cv2.morphologyEx(found.astype(np.float32), cv2.MORPH_CLOSE, disc(HOLES)), disc(AROUND))
        return cv2.GaussianBlur(whole, (0, 0), BLUR)

    return in_front


def _without_mouth(found: np.ndarray, sure: np.ndarray) -> np.ndarray:
    """(GRID, GRID) bool: what was found, but for a mouth that opens wide, with its chin; the generator's doesn't."""
    rows, columns = rectangle(OPEN_MOUTH, GRID)
    elsewhere = np.ones_like(sure)
    elsewhere[rows, columns] = False
    things = pieces_with(found, pieces_with(sure, elsewhere))
    rest = found & ~things
    return found if rest[:, columns].sum() < (1 - ON_CHEEKS) * rest.sum() else things


def _strength(change: np.ndarray, colours: np.ndarray) -> np.ndarray:
    """(N, N) levels of a change (N, N, 3) of some colours; what more or less light doesn't explain counts more."""
    light = gray(change * colours) / (1 / 3 + gray(colours**2))
    rest = change - light[..., None] * colours
    return np.maximum(largest(np.abs(change)), COLOUR * (largest(rest) + largest(-rest)))
