"""SigLIP's text encoder: a text to the feature that matching images have.

Source: Zhai et al., "Sigmoid Loss for Language Image Pre-Training", ICCV 2023; weights as open-clip names them.
"""

import re
import unicodedata
from collections.abc import Mapping

import torch
import torch.nn.functional as F
from safetensors import safe_open
from torch import Tensor

# The number of tokens in a text, the width of an attention head, and the epsilon of the layer norms.
LENGTH, HEAD, EPS = 64, 64, 1e-6
END, UNKNOWN = 1, 2  # the tokens for the end of a text and for an unknown character
UNKNOWN_SCORE = -30.0  # the log-probability of an unknown character, which is below that of any piece


def tokenize(text: str, pieces: Mapping[str, tuple[int, float]]) -> Tensor:
    """(LENGTH,) the first tokens of :func:`segment`, padded with ``END``."""
    tokens = segment(text, pieces)[: LENGTH - 1]
    return torch.tensor(tokens + [END] * (LENGTH - len(tokens)))


def segment(text: str, pieces: Mapping[str, tuple[int, float]]) -> list[int]:
    """All tokens of a text: the most likely way to cut it into pieces, by the unigram model of SentencePiece.

    Args:
        text: case and punctuation don't count.
        pieces: token and log-probability of each.

    Source: Kudo, "Subword Regularization", ACL 2018.
    """
    words = re.sub(r"[^\w\s]|_", "", unicodedata.normalize("NFKC", text).lower()).split()
    line = "".join(f"▁{word}" for word in words)
    longest = max(map(len, pieces))
    best: list[tuple[float, list[int]]] = [(0.0, [])]  # the best score and tokens for each prefix of the text
    for end in range(1, len(line) + 1):
        ways = [(best[end - 1][0] + UNKNOWN_SCORE, [*best[end - 1][1], UNKNOWN])]
        for start in range(max(0, end - longest), end):
            if piece_entry := pieces.get(line[start:end]):
                ways.append((best[start][0] + piece_entry[1], [*best[start][1], piece_entry[0]]))
        best.append(max(ways))
    return best[-1][1]


def attend(*queries_keys_values: Tensor) -> Tensor:
    """Apply multi-head attention to queries (B, N, C), keys (B, M, C) and values (B, M, C), giving (B, N, C)."""
    queries, keys, values = (x.unflatten(2, (-1, HEAD)).transpose(1, 2) for x in queries_keys_values)
    return F.scaled_dot_product_attention(queries, keys, values).transpose(1, 2).flatten(2)


@torch.no_grad()
def text_features(tokens: Tensor, path: str) -> Tensor:
    """(N, C) features of unit length of tokens (N, LENGTH).

    The network is read from its file block by block, so that it never takes much memory.
    """
    with safe_open(path, "pt") as file:

        def read(name: str) -> Tensor:
            value: Tensor = file.get_tensor(f"text.{name}")
            return value.float()

        def linear(x: Tensor, name: str, joint: str = ".") -> Tensor:
            return F.linear(x, read(f"{name}{joint}weight"), read(f"{name}{joint}bias"))

        def norm(x: Tensor, name: str) -> Tensor:
            return F.layer_norm(x, x.shape[-1:], read(f"{name}.weight"), read(f"{name}.bias"), EPS)

        embedding = file.get_slice("text.token_embedding.weight")
        known = {int(token): embedding[int(token)].float() for token in tokens.unique()}
        x = torch.stack([torch.stack([known[int(token)] for token in line]) for line in tokens])
        x = x + read("positional_embedding")
        blocks = sum(name.endswith("in_proj_weight") for name in file.keys())  # noqa: SIM118
        for block in (f"transformer.resblocks.{number}" for number in range(blocks)):
            joined = linear(norm(x, f"{block}.ln_1"), f"{block}.attn.in_proj", "_")
            x = x + linear(attend(*joined.chunk(3, 2)), f"{block}.attn.out_proj")
            x = x + linear(F.gelu(linear(norm(x, f"{block}.ln_2"), f"{block}.mlp.c_fc")), f"{block}.mlp.c_proj")
        return F.normalize(linear(norm(x, "ln_final")[:, -1], "text_projection"), dim=1)
