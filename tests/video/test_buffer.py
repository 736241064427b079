"""Reading and writing windows of a frame in its native pixel format."""

import av
import cv2
import numpy as np
import pytest

from tempcons.video.buffer import RgbBuffer, YuvBuffer, full_window
from tempcons.video.colour import ACCURATE, BT601, BT709, Colour
from tempcons.video.display import Orientation

PIXELS = cv2.resize(np.random.default_rng(0).integers(40, 215, (4, 6, 3), np.uint8), (192, 128))
WINDOW = slice(31, 90), slice(41, 120)  # its edges don't align with the chroma samples


def yuv_frame(colour, pixel_format):
    frame = av.VideoFrame.from_ndarray(PIXELS, format="rgb24")
    options = {"dst_colorspace": colour.space, "dst_color_range": 2 if colour.full_range else 1}
    return frame.reformat(format=pixel_format, interpolation=ACCURATE, **options)


@pytest.mark.parametrize("pixel_format", ["yuv420p", "yuv420p10le"])
@pytest.mark.parametrize("colour", [Colour(BT601), Colour(BT709), Colour(BT709, full_range=True)], ids=str)
def test_window_is_read_and_written_as_rgb_and_the_rest_is_unchanged(colour, pixel_format):
    decoded = yuv_frame(colour, pixel_format)
    frame = YuvBuffer(decoded, colour)
    untouched = YuvBuffer(decoded, colour)
    before = frame.read(WINDOW)
    assert np.abs(before - PIXELS[WINDOW].astype(int)).mean() < 1
    frame.write(WINDOW, before, (before + np.array([20, -10, 5])).astype(np.uint8))
    assert (frame.read(WINDOW) - before.astype(int))[3:-3, 3:-3].mean((0, 1)) == pytest.approx([20, -10, 5], abs=1.3)
    changed = frame.planes[0] != untouched.planes[0]
    changed[WINDOW] = False
    assert not changed.any()
    assert np.array_equal(frame.planes[1][:15], untouched.planes[1][:15])
    assert np.array_equal(YuvBuffer(decoded, colour).planes[0], untouched.planes[0]), "the decoder still needs it"


@pytest.mark.parametrize("step", [2, 3, 6])
def test_downscaled_window_is_the_mean_of_its_pixels(step):
    part = PIXELS[WINDOW][: 59 // step * step, : 79 // step * step]
    expected = cv2.resize(part, (79 // step, 59 // step), interpolation=cv2.INTER_AREA).astype(int)
    for frame in (RgbBuffer(PIXELS), YuvBuffer(yuv_frame(Colour(), "yuv420p"), Colour())):
        assert np.abs(frame.read(WINDOW, step) - expected).mean() < 1


@pytest.mark.parametrize("flags", [(True, True, False), (True, False, True), (False, True, True)])
def test_rotated_video_is_read_upright(flags):
    frame = YuvBuffer(yuv_frame(Colour(), "yuv420p"), Colour(), Orientation(*flags))
    assert np.abs(frame.read(full_window(frame)) - Orientation(*flags).apply(PIXELS).astype(int)).mean() < 1


def test_buffer_does_not_modify_its_input():
    frame = RgbBuffer(PIXELS)
    frame.write(WINDOW, frame.read(WINDOW), np.zeros_like(PIXELS[WINDOW]))
    assert PIXELS.min() > 0
    assert not frame.pixels[WINDOW].any()
