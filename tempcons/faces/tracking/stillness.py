"""Tell a portrait on the wall from a living face.

However the camera moves, two views of a flat picture differ only by a homography and their exposure. A living face
also blinks, speaks, and moves against its background. This is no defence against spoofing.
"""

from collections.abc import Iterable, Sequence

import cv2
import numpy as np

from tempcons.faces.detection import Detection
from tempcons.video.buffer import FrameBuffer

WATCHED_FRAMES, STRIDE = 24, 3  # a face is watched for WATCHED_FRAMES, and compared once in STRIDE frames
FACE_PX = 48  # side of a face's box while it is compared; noise averages out at this size
MARGIN_PX = 24  # margin around the face's box within which the face is searched for in the next step
PERCENTILE = 99  # percentile of the pixel differences that is measured; the eyelids cover about the remaining 1 %
# Thresholds on the difference, relative to the face's contrast. A picture stays below STILL, and only a living face
# exceeds MOVING. In 28 clips, people reached 0.44 or more. Still frames of those clips reached at most 0.16, with added
# panning, noise and compression.
STILL, MOVING = 0.2, 0.35
ECC_CRITERIA = cv2.TERM_CRITERIA_COUNT | cv2.TERM_CRITERIA_EPS, 20, 1e-5


class Deformation:
    """Follows a face as if it were a flat picture, and measures how badly that explains it.

    Attributes:
        amount: the largest difference from the first frame so far, relative to the face's contrast.
    """

    def __init__(self, frame: FrameBuffer, face: Detection) -> None:
        self.amount = 0.0
        self._scale = max(face.side, 1.0) / FACE_PX
        self._to_frame = np.diag([self._scale, self._scale, 1.0])
        self._to_frame[:2, 2] = face.centre - face.side / 2 - MARGIN_PX * self._scale
        self._template = self._crop(frame)[MARGIN_PX:-MARGIN_PX, MARGIN_PX:-MARGIN_PX].copy()

    def update(self, frame: FrameBuffer) -> None:
        """Compare a later frame of the same scene. Once the face has clearly moved, this does nothing."""
        if self.amount > MOVING:
            return
        crop = self._crop(frame)
        homography = np.eye(3, dtype=np.float32)
        homography[:2, 2] = cv2.minMaxLoc(cv2.matchTemplate(crop, self._template, cv2.TM_CCOEFF_NORMED))[3]
        try:
            cv2.findTransformECC(self._template, crop, homography, cv2.MOTION_HOMOGRAPHY, ECC_CRITERIA, None, 1)  # type: ignore[call-overload]
        except cv2.error:  # no homography fits
            self.amount = np.inf
            return
        warped = cv2.warpPerspective(crop, homography, (FACE_PX, FACE_PX), flags=cv2.INTER_CUBIC | cv2.WARP_INVERSE_MAP)
        first = (self._template - self._template.mean()) / (self._template.std() + 1)
        now = (warped - warped.mean()) / (warped.std() + 1)
        self.amount = max(self.amount, float(np.percentile(np.abs(now - first), PERCENTILE)))
        self._to_frame = self._to_frame @ homography @ [[1, 0, -MARGIN_PX], [0, 1, -MARGIN_PX], [0, 0, 1]]

    def _crop(self, frame: FrameBuffer) -> np.ndarray:
        """Return the face and its margin as a blurred float32 grey image."""
        side = FACE_PX + 2 * MARGIN_PX
        size = np.array(frame.size[::-1])
        step = int(np.clip(self._scale / 2, 1, size.min()))
        corners = cv2.perspectiveTransform(side * np.array([[[0.0, 0], [0, 1], [1, 0], [1, 1]]]), self._to_frame)[0]
        low = (corners.min(0) // step * step).clip(0, size - step).astype(int)
        left, top = low.tolist()
        right, bottom = corners.max(0).clip(low + step, size).astype(int).tolist()
        grey = cv2.cvtColor(frame.read((slice(top, bottom), slice(left, right)), step), cv2.COLOR_RGB2GRAY)
        grey = cv2.GaussianBlur(grey.astype(np.float32), (0, 0), max(self._scale / step, 1))
        matrix = [[1, 0, -left], [0, 1, -top], [0, 0, step]] @ self._to_frame
        flags = cv2.WARP_INVERSE_MAP
        return cv2.warpPerspective(grey, matrix, (side, side), None, flags | cv2.INTER_LINEAR, cv2.BORDER_REPLICATE)


def deformations(faces: Sequence[Detection], frames: Iterable[FrameBuffer]) -> list[float]:
    """Return :attr:`Deformation.amount` for the faces in the first of some consecutive frames of one scene."""
    watched: list[Deformation] = []
    for index, frame in zip(range(WATCHED_FRAMES + 1), frames, strict=False):
        if index == 0:
            watched = [Deformation(frame, face) for face in faces]
        elif index % STRIDE == 0:
            for deformation in watched:
                deformation.update(frame)
    return [deformation.amount for deformation in watched]


def without_portraits(amounts: Sequence[float]) -> list[int]:
    """Return the indices of the faces that may be alive. A still face is left out only if another one moves."""
    return [index for index, amount in enumerate(amounts) if amount > STILL or max(amounts) <= MOVING]
