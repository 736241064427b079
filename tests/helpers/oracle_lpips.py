"""The package lpips as an oracle for our LPIPS."""

from pathlib import Path

import lpips
import torch
from tiny import random_alexnet


def their_lpips(spatial: bool) -> lpips.LPIPS:
    """Their network, with the tests' random AlexNet and the published channel weights."""
    network = lpips.LPIPS(net="alex", pretrained=False, pnet_rand=True, verbose=False, spatial=spatial)
    # The package can't load its own file, whose format PyTorch reads only if it is told to trust it.
    file = Path(lpips.__file__).parent / "weights" / "v0.1" / "alex.pth"
    loaded = network.load_state_dict(torch.load(file, "cpu", weights_only=False), strict=False)
    assert loaded.unexpected_keys == []
    weights = random_alexnet()
    trunk = {name: weights[f"features.{name.partition('.')[2]}"] for name in network.net.state_dict()}
    network.net.load_state_dict(trunk)
    return network
