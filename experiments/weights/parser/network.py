"""Head parser: masks of an aligned crop, from the first stages of EfficientNet-Lite0 and a feature pyramid.

Source of the decoder: Lin et al., "Feature Pyramid Networks for Object Detection", 2017.
"""

import torch.nn.functional as F
from torch import Tensor, nn

from tempcons.networks.face_encoder import STAGES, make_trunk, trunk_features
from tempcons.networks.head_parser_lite import TAPS

# Independent masks: the visible face; scalp hair; a foreign object over or next to the face; the frame of glasses;
# skin outside the face mesh; hats, hoods and scarves; everything that isn't a person.
CLASSES = ("face", "hair", "occluder", "glasses", "skin", "headwear", "background")


class HeadParser(nn.Module):
    """(B, 3, S, S) images in [-1, 1] to (B, len(CLASSES), S, S) logits. Runs use the faster ``head_parser_lite``."""

    TAP_CHANNELS = (16, 24, 40, 112)
    WIDTHS = (16, 24, 48, 64)

    def __init__(self) -> None:
        super().__init__()
        self.trunk = make_trunk(STAGES[:5])
        self.lateral = nn.ModuleList(nn.Conv2d(a, b, 1) for a, b in zip(self.TAP_CHANNELS, self.WIDTHS, strict=True))
        outputs = (self.WIDTHS[0], *self.WIDTHS[:-1])
        self.merge = nn.ModuleList(
            nn.Sequential(nn.Conv2d(a, b, 3, padding=1, bias=False), nn.BatchNorm2d(b), nn.ReLU())
            for a, b in zip(self.WIDTHS, outputs, strict=True)
        )
        self.output = nn.Conv2d(self.WIDTHS[0], len(CLASSES), 1)

    def forward(self, images: Tensor) -> Tensor:
        taps = trunk_features(self.trunk, images, TAPS)
        x = self.merge[-1](self.lateral[-1](taps[-1]))
        for level in reversed(range(len(taps) - 1)):
            x = self.merge[level](self.lateral[level](taps[level]) + F.interpolate(x, scale_factor=2))
        return F.interpolate(self.output(x).float().contiguous(), scale_factor=2, mode="bilinear")
