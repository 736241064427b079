"""Frames that are read and changed window by window, so that the rest stays in the video's own pixel format."""

from typing import Protocol

import av
import cv2
import numpy as np

from tempcons.video.colour import LUMA_WEIGHTS, Colour
from tempcons.video.display import UPRIGHT, Orientation, VideoInfo

Window = tuple[slice, slice]
"""Rows and columns within a frame, with start and stop."""

# Planar 4:2:0 formats -> the one that is written, and its bits.
PLANAR = {"yuv420p": ("yuv420p", 8), "yuvj420p": ("yuv420p", 8), "yuv420p10le": ("yuv420p10le", 10)}


class FrameBuffer(Protocol):
    """A frame as it is shown."""

    @property
    def size(self) -> tuple[int, int]:
        """(H, W) in px."""

    def read(self, window: Window, step: int = 1) -> np.ndarray:
        """(h, w, 3) uint8 RGB, not to be written to; each pixel stands for ``step`` x ``step`` of the frame's.

        Rows and columns that don't fill a step are left out.
        """

    def write(self, window: Window, before: np.ndarray, after: np.ndarray) -> None:
        """Change a window from what :meth:`read` gave to ``after``; pixels that are the same keep their values."""


def full_window(frame: FrameBuffer) -> Window:
    """The window of all of a frame."""
    return slice(0, frame.size[0]), slice(0, frame.size[1])


def _reduced(image: np.ndarray, step: int) -> np.ndarray:
    if step == 1:
        return image
    height = image.shape[0] // step
    width = image.shape[1] // step
    image = image[: height * step, : width * step]
    if step > 2:  # four bilinear samples, of 16 pixels, are as good as the mean of all and ten times as fast
        image = cv2.resize(image, (2 * width, 2 * height))
    return cv2.resize(image, (width, height))


class RgbBuffer:
    """A frame of ``pixels`` (H, W, 3) uint8; the array that is given is never changed.

    Example:
        >>> import numpy as np, tempcons
        >>> frame, window = tempcons.RgbBuffer(np.zeros((2, 3, 3), np.uint8)), np.s_[0:1, 0:2]
        >>> before = frame.read(window)
        >>> frame.write(window, before, before + 9)
        >>> frame.pixels[..., 0].tolist()
        [[9, 9, 0], [0, 0, 0]]
    """

    def __init__(self, pixels: np.ndarray) -> None:
        self.source = self.pixels = pixels

    @property
    def size(self) -> tuple[int, int]:
        return self.pixels.shape[0], self.pixels.shape[1]

    def read(self, window: Window, step: int = 1) -> np.ndarray:
        return _reduced(self.pixels[window], step)

    def write(self, window: Window, before: np.ndarray, after: np.ndarray) -> None:
        if self.pixels is self.source:
            self.pixels = self.source.copy()
        self.pixels[window] = after


class YuvBuffer:
    """An upright copy, with even sides, of a decoded frame in one of the ``PLANAR`` formats.

    Attributes:
        frame: what an encoder takes.
        shape, dtype: of the RGB array that would be written in the same format.
    """

    def __init__(self, decoded: av.VideoFrame, colour: Colour, orientation: Orientation = UPRIGHT) -> None:
        name, bits = PLANAR[decoded.format.name]
        height, width = (side - side % 2 for side in orientation.size(decoded.height, decoded.width))
        self.shape = (height, width, 3)
        self.dtype = np.dtype(np.uint8 if bits == 8 else np.uint16)
        self.frame = av.VideoFrame(width, height, name)
        self.planes = _planes(self.frame, self.dtype)
        for own, plane in zip(self.planes, _planes(decoded, self.dtype), strict=True):
            plane = cv2.transpose(plane) if orientation.swaps_axes else plane
            plane = cv2.flip(plane, 1) if orientation.flips_x else plane
            own[:] = (plane[::-1] if orientation.flips_y else plane)[: own.shape[0], : own.shape[1]]
        self._white = 2**bits - 1
        self._to_yuv = _rgb_to_yuv(colour, bits)
        self._to_rgb = cv2.invert(np.vstack([self._to_yuv, [0, 0, 0, 1]]))[1][:3]

    @property
    def size(self) -> tuple[int, int]:
        return self.shape[:2]

    def read(self, window: Window, step: int = 1) -> np.ndarray:
        luma = _reduced(self.planes[0][window], step)
        chroma = [_upsampled(plane, window, step, luma.shape) for plane in self.planes[1:]]
        rgb = cv2.transform(cv2.merge([luma, *chroma]), self._to_rgb)
        return rgb if rgb.dtype == np.uint8 else cv2.convertScaleAbs(rgb)

    def write(self, window: Window, before: np.ndarray, after: np.ndarray) -> None:
        rows, columns = window
        difference = np.subtract(after, before, dtype=np.int16)
        # 16-bit integers are several times as fast as floats. Chroma has four fractional bits until it is averaged.
        luma, *chroma = cv2.split(cv2.transform(difference, self._to_yuv[:, :3] * [[1], [16], [16]]))
        self.add(self.planes[0][window], luma)
        odd = [end % 2 for end in (rows.start, rows.stop, columns.start, columns.stop)]
        for plane, change in zip(self.planes[1:], chroma, strict=True):
            halved = _reduced(cv2.copyMakeBorder(change, *odd, cv2.BORDER_CONSTANT), 2)  # type: ignore[call-overload]
            part = plane[rows.start // 2 :, columns.start // 2 :][: halved.shape[0], : halved.shape[1]]
            self.add(part, (halved + 8) >> 4)

    def to_yuv(self, rgb: np.ndarray) -> np.ndarray:
        """Convert float RGB (h, w, 3), from 0 to 255, to the values of the planes."""
        return cv2.transform(rgb, self._to_yuv)

    def add(self, part: np.ndarray, change: np.ndarray) -> None:
        """Add a change of int16 to a part of one of the planes."""
        part[:] = (part.astype(np.int16) + change).clip(np.int16(0), np.int16(self._white))


def _upsampled(plane: np.ndarray, window: Window, step: int, size: tuple[int, ...]) -> np.ndarray:
    """A chroma plane on the grid of ``size`` (h, w) that a window has with this step."""
    if step == 1:
        top, left = (max(part.start // 2 - 1, 0) for part in window)
        doubled = cv2.resize(plane[top : window[0].stop // 2 + 2, left : window[1].stop // 2 + 2], None, fx=2, fy=2)
        return doubled[window[0].start - 2 * top :, window[1].start - 2 * left :][: size[0], : size[1]]
    if not any(part.start % 2 for part in window):
        part = plane[window[0].start // 2 :, window[1].start // 2 :]
        part = part[: (size[0] * step + 1) // 2, : (size[1] * step + 1) // 2]
        return cv2.resize(part, None, fx=2 / step, fy=2 / step)[: size[0], : size[1]]
    top, left = ((part.start + step / 2) / 2 - 0.5 for part in window)
    matrix = np.array([[step / 2, 0, left], [0, step / 2, top]])
    flags = cv2.INTER_LINEAR | cv2.WARP_INVERSE_MAP
    return cv2.warpAffine(plane, matrix, size[::-1], flags=flags, borderMode=cv2.BORDER_REPLICATE)


def is_planar(video: VideoInfo, first: av.VideoFrame) -> bool:
    """Whether the decoded frames of a video, like the ``first``, are as shown but for their orientation and colours."""
    is_whole = video.size == video.orientation.size(first.height, first.width) and not video.changes_size
    return first.format.name in PLANAR and is_whole and min(video.size) >= 2


def _planes(frame: av.VideoFrame, dtype: np.dtype) -> list[np.ndarray]:
    """(H, W) views of a frame's planes."""
    return [
        np.ndarray((plane.height, plane.width), dtype, memoryview(plane), strides=(plane.line_size, dtype.itemsize))
        for plane in frame.planes
    ]


def _rgb_to_yuv(colour: Colour, bits: int) -> np.ndarray:
    """(3, 4) affine map from RGB in 0 to 255 to the coded values. Source: ITU-T H.273."""
    red, blue = LUMA_WEIGHTS[colour.space]
    luma = np.array([red, 1 - red - blue, blue])
    unit = 2 ** (bits - 8)
    rows = np.stack([luma, ([0, 0, 1] - luma) / (2 - 2 * blue), ([1, 0, 0] - luma) / (2 - 2 * red)])
    ranges = np.full(3, 2**bits - 1) if colour.full_range else unit * np.array([219, 224, 224])
    return np.column_stack([rows * ranges[:, None] / 255, unit * np.array([0 if colour.full_range else 16, 128, 128])])
