"""Colour metadata of a video: matrix, primaries, transfer function and range, numbered as in ITU-T H.273."""

from dataclasses import dataclass

import av
from av.video.reformatter import ColorRange, ColorTrc, Interpolation

BT709, BT601, BT2020 = 1, 6, 9
UNSPECIFIED = 2
RGB_MATRIX = 0
# Luma weights of red and blue for each matrix that FFmpeg supports.
LUMA_WEIGHTS = {
    BT709: (0.2126, 0.0722),
    4: (0.30, 0.11),
    5: (0.299, 0.114),
    BT601: (0.299, 0.114),
    7: (0.212, 0.087),
    BT2020: (0.2627, 0.0593),
}
HDR = {ColorTrc.SMPTE2084, ColorTrc.ARIB_STD_B67}  # PQ and HLG
WIDE_GAMUT = {9, 11, 12}  # BT.2020 and P3
HD_HEIGHT = 720

# FFmpeg's fast default conversion darkens by about 1 of 255 and blurs the chroma.
ACCURATE = Interpolation.BICUBIC | Interpolation.ACCURATE_RND | Interpolation.FULL_CHR_H_INT


@dataclass(frozen=True)
class Colour:
    """How to interpret the pixel values of a video."""

    space: int = BT601  # the YUV matrix; untagged video gets BT.709 from 720 lines on, and BT.601 below
    primaries: int = UNSPECIFIED  # the primaries and the transfer function are those that the file is tagged with
    transfer: int = UNSPECIFIED
    full_range: bool = False  # 0..255 instead of 16..235

    @property
    def is_hdr(self) -> bool:
        """Whether the transfer function is PQ or HLG."""
        return self.transfer in HDR

    @property
    def is_standard(self) -> bool:
        """Whether the RGB values suit networks and SDR screens as they are. If not, readers convert them to BT.709."""
        return not self.is_hdr and self.primaries not in WIDE_GAMUT


SD = Colour(BT601, BT601, BT601)
HD = Colour(BT709, BT709, BT709)


def default_colour(size: tuple[int, ...]) -> Colour:
    """Return the colour metadata that players assume for an untagged video of size (H, W)."""
    return HD if min(size) >= HD_HEIGHT else SD


def detect_colour(frame: av.VideoFrame) -> Colour:
    """Return the colour metadata of a decoded frame, guessing the matrix if it is untagged."""
    untagged = BT2020 if frame.color_trc in HDR else default_colour((frame.height, frame.width)).space
    return Colour(
        space=int(frame.colorspace) if frame.colorspace in LUMA_WEIGHTS else untagged,
        primaries=int(frame.color_primaries),
        transfer=int(frame.color_trc),
        full_range=frame.color_range == ColorRange.JPEG or frame.format.name.startswith("yuvj"),
    )
