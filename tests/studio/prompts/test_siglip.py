"""SigLIP's text half against PyTorch's own transformer, and its pieces of words."""

import torch
from safetensors.torch import save_file
from torch import nn

from tempcons.studio.prompts.siglip import END, LENGTH, UNKNOWN, text_features, tokenize

WIDTH, KNOWN = 128, 20
# Names of a layer's tensors here, and in PyTorch's encoder.
NAMES = {
    "ln_1": "norm1",
    "ln_2": "norm2",
    "attn.in_proj": "self_attn.in_proj",
    "attn.out_proj": "self_attn.out_proj",
    "mlp.c_fc": "linear1",
    "mlp.c_proj": "linear2",
}


def test_a_text_is_cut_into_its_most_likely_pieces():
    pieces = {"▁": (3, -2.0), "▁red": (4, -4.0), "▁hat": (5, -5.0), "re": (6, -1.0), "d": (7, -1.5), "s": (8, -3.0)}
    found = tokenize("Red, hats! é", pieces).tolist()
    assert len(found) == LENGTH
    assert found[:7] == [4, 5, 8, 3, UNKNOWN, END, END]


@torch.no_grad()
def test_features_are_those_of_a_transformer(tmp_path):
    torch.manual_seed(0)
    layer = nn.TransformerEncoderLayer(WIDTH, 2, 256, 0.0, "gelu", 1e-6, batch_first=True, norm_first=True)
    network = nn.TransformerEncoder(layer, 2, enable_nested_tensor=False).eval()
    words = nn.Embedding(KNOWN, WIDTH)
    places = torch.randn(LENGTH, WIDTH)
    norm = nn.LayerNorm(WIDTH, 1e-6)
    last = nn.Linear(WIDTH, 24)
    state = {"token_embedding.weight": words.weight, "positional_embedding": places}
    state |= norm.state_dict(prefix="ln_final.") | last.state_dict(prefix="text_projection.")
    for number, block in enumerate(network.layers):
        for ours, theirs in NAMES.items():
            for part in ("_weight", "_bias") if "in_proj" in ours else (".weight", ".bias"):
                state[f"transformer.resblocks.{number}.{ours}{part}"] = block.get_parameter(theirs + part)
    save_file({f"text.{name}": value.contiguous() for name, value in state.items()}, tmp_path / "text.safetensors")
    tokens = torch.randint(KNOWN, (3, LENGTH))
    expected = nn.functional.normalize(last(norm(network(words(tokens) + places))[:, -1]), dim=1)
    found = text_features(tokens, str(tmp_path / "text.safetensors"))
    torch.testing.assert_close(found, expected, atol=1e-5, rtol=0)
