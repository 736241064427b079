"""The stack's order, stored fields, and the manual's own layer."""

import re

import numpy as np
from flat_face import face, noisy
from tiny import ROOT
from videos import demo_clip

from tempcons.compositing.renderer import Renderer
from tempcons.faces.head import TrackedHead
from tempcons.studio.effects.layers.wrinkles import WrinkleRemoval
from tempcons.studio.filters.catalogue import find_filter
from tempcons.studio.filters.stored_layers import KINDS, decode_layer, encode_layer
from tempcons.video.buffer import RgbBuffer
from tempcons.video.read import probe, read_pyav


def test_the_picture_does_not_depend_on_the_order_of_the_request():
    head, image = face()
    layers = [
        layer for name in ("glasses", "sad", "freckles", "lipstick", "smooth") for layer in find_filter(name).layers
    ]
    frames = [RgbBuffer(noisy(image).clip(0, 255).astype(np.uint8)) for _ in range(2)]
    for frame, order in zip(frames, (layers, layers[::-1]), strict=True):
        Renderer(order).render(0, frame, [TrackedHead(head, 0)])
    assert (frames[0].pixels != frames[0].source).mean() > 0.1
    np.testing.assert_array_equal(frames[0].pixels, frames[1].pixels)


def test_wrinkle_removal_stores_its_beard_flag():
    layer = WrinkleRemoval(0.5, may_have_beard=False)
    assert decode_layer(*encode_layer(layer)) == layer


def test_the_manuals_layer_blurs_the_face_and_stores_itself(monkeypatch):
    manual = (ROOT / "docs" / "studio.md").read_text(encoding="utf-8")
    names = {"frames": read_pyav(probe(demo_clip()), [0])}
    exec(re.search(r"## Add a kind of layer.*?```python\n(.*?)```", manual, re.DOTALL)[1], names)
    change = np.abs(names["frame"].pixels.astype(int) - names["frame"].source)
    assert change[130:230, 270:360].mean() > 5
    assert not change[:, :200].any()
    monkeypatch.setitem(KINDS, "blur", names["Blur"])
    assert decode_layer(*encode_layer(names["Blur"]().scaled(2))).strength == 2
