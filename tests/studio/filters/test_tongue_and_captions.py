"""A tongue and burnt-in captions stay in front of a filter, and nothing else is taken for them."""

import cv2
import numpy as np
import pytest
from brushes import shared_clip
from videos import demo_clip

from tempcons.compositing.renderer import Renderer
from tempcons.faces.masks.choice import choose_parser
from tempcons.faces.masks.tongue import find_tongue
from tempcons.faces.mesh_detection import HeadImage
from tempcons.faces.tracking.tracker import PersonChoice, Tracker
from tempcons.studio.filters.catalogue import find_filter
from tempcons.video.buffer import RgbBuffer
from tempcons.video.read import probe, read_pyav

pytestmark = pytest.mark.slow

TONGUE = np.s_[385:412, 245:275]  # its part below the lip, in the last frame of tongue.mp4
WHITE, YELLOW, BLACK = (255, 255, 255), (255, 225, 0), (0, 0, 0)


def frames_of(path, frame_ids):
    return list(read_pyav(probe(path), frame_ids))


def last_frame(name, frames):
    """Return the last frame with a filter (H, W, 3) int."""
    filter_ = find_filter(name)
    renderer = Renderer(filter_.layers)
    tracker = Tracker(PersonChoice(), choose_parser(filter_.commercial_use), 25)
    for frame_id, (frame, heads) in enumerate(tracker(map(RgbBuffer, frames))):
        renderer.render(frame_id, frame, heads)
    return frame.pixels.astype(int)


@pytest.mark.parametrize("name", ["beard", "smile"])
def test_a_tongue_stays_in_front(name):
    frames = frames_of(shared_clip("inputs/footage/tongue.mp4"), range(6))
    change = np.abs(last_frame(name, frames) - frames[-1]).max(2)
    assert change[TONGUE].mean() < 1
    assert (change > 10).sum() > 1000


@pytest.mark.parametrize("name", ["beard", "smile"])
def test_captions_stay_in_front_and_get_no_double(name):
    frames = frames_of(shared_clip("inputs/footage/subtitles.mp4"), range(6))
    result = last_frame(name, frames)
    letters = frames[-1].min(2) > 230
    assert np.abs(result - frames[-1])[letters].max() <= 2
    assert ((result.min(2) > 230) & ~letters).sum() < 0.01 * letters.sum()
    assert (np.abs(result - frames[-1]).max(2) > 10).sum() > 1000


@pytest.mark.parametrize(("ink", "plate"), [(WHITE, None), (YELLOW, None), (WHITE, BLACK), (BLACK, WHITE)])
def test_a_beard_goes_on_behind_captions(ink, plate):
    [plain] = frames_of(demo_clip(), [0])
    captioned = plain.copy()
    if plate:
        captioned[265:284, 240:400] = plate
    cv2.putText(captioned, "so we went home", (245, 279), cv2.FONT_HERSHEY_SIMPLEX, 0.6, ink, 2)
    letters = (captioned == ink).all(2) & (captioned != plain).any(2)
    result = last_frame("beard", [captioned])
    assert np.abs(result - captioned)[letters].mean() < 2
    moustache = np.s_[230:244, 290:335]
    beard = np.abs(last_frame("beard", [plain]) - plain)[moustache].mean()
    assert beard > 10
    assert np.abs(result - captioned)[moustache].mean() == pytest.approx(beard, rel=0.3)


@pytest.mark.parametrize("gain", [1, 1.9])
@pytest.mark.parametrize("name", ["glasses_beard", "hat_beard", "headscarf_rose", "locs_grimace", "thumbs_up"])
def test_teeth_glasses_beards_and_lips_are_neither(name, gain):
    sampled = frames_of(shared_clip(f"people/{name}.mp4"), range(0, 48, 8))
    frames = [RgbBuffer(cv2.convertScaleAbs(frame, alpha=gain)) for frame in sampled]
    tracked = Tracker(PersonChoice("largest"), choose_parser(False), 25)(frames)
    found = [(frame, head) for frame, heads in tracked for head, _ in heads]
    assert len(found) >= 4
    for frame, head in found:
        assert not len(head.captions)
        assert find_tongue(HeadImage.around(frame, head.points).mask_crop(head.quad), head.in_masks) is None
