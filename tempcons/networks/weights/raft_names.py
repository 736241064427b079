"""Rename the tensors in a checkpoint of RAFT's authors (princeton-vl/RAFT) to those of torchvision's RAFT."""

import re

from torch import Tensor

# Each name goes through all of these substitutions, in this order.
RENAMES = {
    r"^fnet\.": "feature_encoder.",
    r"^cnet\.": "context_encoder.",
    r"_encoder\.conv1\.": "_encoder.convnormrelu.0.",
    r"_encoder\.norm1\.": "_encoder.convnormrelu.1.",
    r"_encoder\.conv2\.": "_encoder.conv.",
    r"(layer\d\.\d)\.conv(\d)\.": r"\1.convnormrelu\2.0.",
    r"(layer\d\.\d)\.norm(\d)\.": r"\1.convnormrelu\2.1.",
    r"\.encoder\.convc(\d)\.": r".motion_encoder.convcorr\1.0.",
    r"\.encoder\.convf(\d)\.": r".motion_encoder.convflow\1.0.",
    r"\.encoder\.conv\.": ".motion_encoder.conv.0.",
    r"\.gru\.conv([zrq])(\d)\.": r".recurrent_block.convgru\2.conv\1.",
    r"\.gru\.": ".recurrent_block.convgru1.",
    r"^update_block\.mask\.0\.": "mask_predictor.convrelu.0.",
    r"^update_block\.mask\.2\.": "mask_predictor.conv.",
}
# The large network stores the normalisation of a shortcut twice: under this name, and as "downsample.1".
DUPLICATE = ".norm3."


def to_torchvision(state: dict[str, Tensor]) -> dict[str, Tensor]:
    """Return the tensors of the authors' small or large network under torchvision's names."""
    return {_renamed(name): tensor for name, tensor in state.items() if DUPLICATE not in name}


def _renamed(name: str) -> str:
    for pattern, replacement in RENAMES.items():
        name = re.sub(pattern, replacement, name)
    return name
