"""Fade each frame's detail where an in-domain edit changes the face.

The detail holds what the codes miss of the unedited person. Where an edit changes the face, it would show through: the
rims of removed glasses, a closed mouth under a smile. So it is faded out where images rendered from the codes alone
differ before and after the edit. A style keeps all of it, as the detail encoder is trained through the styles.
"""

from collections.abc import Callable
from dataclasses import replace

import torch
import torch.nn.functional as F
from torch import Tensor

from tempcons.base.frames import evenly_spaced
from tempcons.editing.config import EditConfig
from tempcons.editing.inversion.latents import Latents
from tempcons.editing.load import load_edit
from tempcons.networks.family import Family
from tempcons.networks.render import render_images

SAMPLED_FRAMES, GRID = 4, 64  # 4 frames are compared, at 64 x 64 px
# If an edit removes something, such as glasses, its area is dilated by this many px at the size GRID. The real object
# is larger than the generator's rendering of it.
REMOVAL_DILATION = 4
CHANGE_RAMP = 0.02, 0.08  # the detail fades out over this range of the image's change, on the [-1, 1] scale

# The signature of change_at_strength_1, which callers may wrap in a cache.
ChangeFunction = Callable[[EditConfig, Tensor, Family], Tensor]


def detail_weight(
    config: EditConfig, latents: Latents, family: Family, change_of: ChangeFunction | None = None
) -> Tensor:
    """Return the weight (1, 1, N, N) in [0, 1] that the frames' detail keeps under an edit."""
    if latents.generator.detail_weight is None or config.domain == "out":
        return torch.ones(1, 1, 1, 1)
    change_of = change_of or change_at_strength_1
    codes = latents.generator.plain_codes(latents.codes)
    changes = [abs(part.strength) * change_of(part, codes, family) for part in config.parts]
    removed = ((torch.stack(changes).sum(0) - CHANGE_RAMP[0]) / (CHANGE_RAMP[1] - CHANGE_RAMP[0])).clamp(0, 1)
    return 1 - removed * removed * (3 - 2 * removed)


@torch.no_grad()
def change_at_strength_1(part: EditConfig, codes: Tensor, family: Family) -> Tensor:
    """Measure the mean colour change (1, 1, GRID, GRID) of an edit, rendered without the frames' detail.

    Args:
        part: a single in-domain edit; only the sign of its strength is used.
        codes: (T, L, D) the clip's codes.
    """
    sampled = codes[evenly_spaced(len(codes), SAMPLED_FRAMES)]
    edit = load_edit(replace(part, strength=-1.0 if part.strength < 0 else 1.0), family)
    before = render_images(family.generator, sampled, family.device)
    edited_codes, edited_generator = edit.apply(sampled, family.generator)
    after = render_images(edited_generator, edited_codes, family.device)
    change = F.interpolate((after - before).abs().mean((0, 1), keepdim=True), (GRID, GRID), mode="area")
    if part.total_strength < 0:
        change = F.max_pool2d(change, 2 * REMOVAL_DILATION + 1, 1, REMOVAL_DILATION)
    return F.avg_pool2d(change, 5, 1, 2, count_include_pad=False)
