"""The head parser is trained in PyTorch and runs on LiteRT."""

import cv2
import numpy as np
import torch
from videos import demo_clip

from experiments.weights.parser.network import CLASSES, HeadParser
from tempcons.base.frames import to_images
from tempcons.faces.head import MASK_PX
from tempcons.faces.masks.parsing import WideMasks, load_parser, parse
from tempcons.networks.weights.assets import load_asset
from tempcons.video.read import probe, read_pyav


@torch.no_grad()
def test_both_give_the_same_masks():
    crop = cv2.resize(next(read_pyav(probe(demo_clip()), [0]))[:, 140:500], (MASK_PX, MASK_PX))
    module = HeadParser().eval()
    module.load_state_dict(load_asset("parser").tensors)
    expected = module(to_images(crop))[0].sigmoid().permute(1, 2, 0).numpy()
    assert expected[..., 0].max() > 0.9
    np.testing.assert_allclose(parse(load_parser(classes=len(CLASSES)), crop), expected, atol=1e-3)
    np.testing.assert_allclose(parse(load_parser(), crop), expected[..., :4], atol=1e-3)
    assert WideMasks._fields == CLASSES
