"""CLIP: images and texts to features of unit length, by the package open-clip-torch (the extra "clip").

Source: Radford et al., "Learning Transferable Visual Models From Natural Language Supervision", ICML 2021.
"""

import importlib.util
from collections.abc import Callable, Sequence
from typing import Any

import torch
import torch.nn.functional as F
from torch import Tensor, nn

from tempcons.errors import WeightsError

MEAN, STD = (0.48145466, 0.4578275, 0.40821073), (0.26862954, 0.26130258, 0.27577711)


def require_package() -> None:
    """Raise WeightsError unless the package that CLIP comes from is installed."""
    if importlib.util.find_spec("open_clip") is None:
        raise WeightsError("edit", "an edit by text needs open-clip-torch", "pip install 'tempcons[clip]'")


class TextImageModel(nn.Module):
    """CLIP, frozen; gradients reach the images.

    Args:
        network: has ``encode_image``, (B, 3, S, S) to (B, C), and ``encode_text``, (N, K) to (N, C).
        tokens: tokenizer, from texts to (N, K) numbers.
        prompts: templates such as "a photo of ..."; features of a text are averaged over them.
        size: side S of the images that the network takes.
    """

    def __init__(
        self,
        network: nn.Module,
        tokens: Callable[[list[str]], Tensor],
        prompts: Sequence[Callable[[str], str]],
        size: int = 224,
    ) -> None:
        super().__init__()
        self.network: Any = network
        self.tokens = tokens
        self.prompts = prompts
        self.size = size
        self.requires_grad_(False).eval()

    def images(self, images: Tensor) -> Tensor:
        """(B, C) features of unit length of images (B, 3, H, W) in [-1, 1]."""
        resized = F.interpolate((images + 1) / 2, (self.size, self.size), mode="bicubic", antialias=True)
        mean, std = images.new_tensor([MEAN, STD])[..., None, None]
        normalised = (resized - mean) / std
        # For a batch, a CPU's attention multiplies each token separately, and in bfloat16 copies the weights for each.
        batches = normalised.split(1) if images.is_cpu else [normalised]
        return F.normalize(torch.cat([self.network.encode_image(batch) for batch in batches]), dim=1)

    @torch.no_grad()
    def prompted(self, text: str) -> Tensor:
        """(N, C) features of unit length of a text in each prompt."""
        tokens = self.tokens([prompt(text) for prompt in self.prompts]).to(next(self.parameters()).device)
        return F.normalize(self.network.encode_text(tokens), dim=1)

    def text(self, text: str) -> Tensor:
        """(C,) mean feature of a text, of unit length."""
        return F.normalize(self.prompted(text).mean(0), dim=0)

    def direction(self, source: str, target: str) -> Tensor:
        """(C,) change from one text to another, of unit length.

        Raises:
            WeightsError: texts that are the same to the network.

        Source: Gal et al., StyleGAN-NADA, SIGGRAPH 2022.
        """
        change = (self.prompted(target) - self.prompted(source)).mean(0)
        if change.norm() < 1e-6:
            raise WeightsError("edit", f"CLIP sees no change from {source!r} to {target!r}", "choose other texts")
        return F.normalize(change, dim=0)
