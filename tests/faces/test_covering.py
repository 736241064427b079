"""A mask over nose and mouth stays as it is, with either parser."""

import numpy as np
import pytest
from brushes import surgical_mask
from PIL import Image
from videos import demo_clip

import tempcons
from tempcons.faces.masks.choice import TrainedParser
from tempcons.faces.tracking.selection import PersonChoice
from tempcons.faces.tracking.tracker import Tracker
from tempcons.video.buffer import RgbBuffer
from tempcons.video.read import probe, read_pyav

pytestmark = pytest.mark.slow


@pytest.mark.parametrize("name", ["beard", "lipstick"])
@pytest.mark.parametrize("colour", [(140, 190, 220), (240, 240, 240), (30, 30, 34), None], ids=str)
def test_nothing_is_painted_on_a_mask(tmp_path, caplog, name, colour):
    frame = next(read_pyav(probe(demo_clip()), [0]))
    [(_, [(head, _)])] = Tracker(PersonChoice(), TrainedParser, 25)([RgbBuffer(frame)])
    masked, cloth = surgical_mask(frame, head, colour or (0, 0, 0))
    source = masked if colour else frame
    Image.fromarray(source).save(tmp_path / "me.png")
    [applied] = tempcons.apply(name, tmp_path / "me.png", f"output.root={tmp_path}")
    changed = (np.abs(np.asarray(Image.open(applied.result), int) - source).max(2)[cloth] > 10).sum()
    assert changed < 5 if colour else changed > 200
    assert ("the face is covered" in caplog.text) == bool(colour)
