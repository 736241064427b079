"""What the numbers of a video's pixels mean, in those of ITU-T H.273."""

from dataclasses import dataclass

import av
from av.video.reformatter import ColorRange, ColorTrc, Interpolation

BT709, BT601, BT2020 = 1, 6, 9
UNSPECIFIED = 2
# The matrices that FFmpeg converts with -> the weights of red and blue in their luma.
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

# FFmpeg's quick default darkens by about one level and blurs the chroma.
ACCURATE = Interpolation.BICUBIC | Interpolation.ACCURATE_RND | Interpolation.FULL_CHR_H_INT


@dataclass(frozen=True)
class Colour:
    """How the values of a video are meant."""

    space: int = BT601  # the matrix; where the file names none, BT.709 from 720 lines on and BT.601 below
    primaries: int = UNSPECIFIED  # as the file is tagged, like ``transfer``
    transfer: int = UNSPECIFIED
    full_range: bool = False  # 0..255 instead of 16..235

    @property
    def is_hdr(self) -> bool:
        """Brighter than white."""
        return self.transfer in HDR

    @property
    def is_standard(self) -> bool:
        """Whether networks, pages and ordinary screens take its RGB as it is; else readers convert it to BT.709."""
        return not self.is_hdr and self.primaries not in WIDE_GAMUT


SD, HD = Colour(BT601, BT601, BT601), Colour(BT709, BT709, BT709)


def colour_of(frame: av.VideoFrame) -> Colour:
    by_size = BT709 if min(frame.height, frame.width) >= HD_HEIGHT else BT601
    untagged = BT2020 if frame.color_trc in HDR else by_size
    return Colour(
        space=int(frame.colorspace) if frame.colorspace in LUMA_WEIGHTS else untagged,
        primaries=int(frame.color_primaries),
        transfer=int(frame.color_trc),
        full_range=frame.color_range == ColorRange.JPEG or frame.format.name.startswith("yuvj"),
    )
