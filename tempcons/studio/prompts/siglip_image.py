"""SigLIP's image encoder, a ViT-B/16 with attention pooling: images to features that match those of texts.

Its file is the end of the published safetensors file: float32 tensors in the order of their names, without a header.
Source: Zhai et al., "Sigmoid Loss for Language Image Pre-Training", ICCV 2023; tensors as timm names them.
"""

import math
from pathlib import Path

import numpy as np
import torch
import torch.nn.functional as F
from torch import Tensor

from tempcons.studio.prompts.siglip import EPS, attend

SIZE, PATCH, WIDTH, BLOCKS = 224, 16, 768, 12


def tensor_shapes() -> dict[str, tuple[int, ...]]:
    """Return the shape of each tensor, in the order of the file."""
    mlp = {"mlp.fc1": (4 * WIDTH, WIDTH), "mlp.fc2": (WIDTH, 4 * WIDTH)}
    block = mlp | {"attn.proj": (WIDTH, WIDTH), "attn.qkv": (3 * WIDTH, WIDTH), "norm1": (WIDTH,), "norm2": (WIDTH,)}
    pool = mlp | {"kv": (2 * WIDTH, WIDTH), "norm": (WIDTH,), "proj": (WIDTH, WIDTH), "q": (WIDTH, WIDTH)}
    layers = {f"blocks.{index}.{name}": shape for index in range(BLOCKS) for name, shape in block.items()}
    layers |= {f"attn_pool.{name}": shape for name, shape in pool.items()}
    layers |= {"norm": (WIDTH,), "patch_embed.proj": (WIDTH, 3, PATCH, PATCH)}
    shapes = {f"{name}.weight": shape for name, shape in layers.items()}
    shapes |= {f"{name}.bias": shape[:1] for name, shape in layers.items()}
    shapes |= {"attn_pool.latent": (1, 1, WIDTH), "pos_embed": (1, (SIZE // PATCH) ** 2, WIDTH)}
    return dict(sorted(shapes.items()))


@torch.no_grad()
def image_features(images: Tensor, path: Path) -> Tensor:
    """Return features (B, WIDTH) of unit length for images (B, 3, SIZE, SIZE) in [-1, 1].

    The weights are mapped from their file, so they take no memory of their own.
    """
    shapes = tensor_shapes()
    parts = torch.from_numpy(np.memmap(path, np.float32, "c")).split([math.prod(shape) for shape in shapes.values()])
    weights = {name: part.view(shape) for (name, shape), part in zip(shapes.items(), parts, strict=True)}

    def linear(x: Tensor, name: str) -> Tensor:
        return F.linear(x, weights[f"{name}.weight"].flatten(1), weights[f"{name}.bias"])

    def norm(x: Tensor, name: str) -> Tensor:
        return F.layer_norm(x, (WIDTH,), weights[f"{name}.weight"], weights[f"{name}.bias"], EPS)

    def mlp(x: Tensor, name: str) -> Tensor:
        return linear(F.gelu(linear(x, f"{name}.mlp.fc1")), f"{name}.mlp.fc2")

    x = linear(F.unfold(images, PATCH, stride=PATCH).transpose(1, 2), "patch_embed.proj") + weights["pos_embed"]
    for block in (f"blocks.{index}" for index in range(BLOCKS)):
        attended = attend(*linear(norm(x, f"{block}.norm1"), f"{block}.attn.qkv").chunk(3, 2))
        x = x + linear(attended, f"{block}.attn.proj")
        x = x + mlp(norm(x, f"{block}.norm2"), block)
    query = linear(weights["attn_pool.latent"], "attn_pool.q").expand(len(x), -1, -1)
    x = linear(attend(query, *linear(norm(x, "norm"), "attn_pool.kv").chunk(2, 2)), "attn_pool.proj")
    return F.normalize((x + mlp(norm(x, "attn_pool.norm"), "attn_pool"))[:, 0], dim=1)
