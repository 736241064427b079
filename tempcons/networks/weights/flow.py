"""RAFT with bundled or published weights, as the ``_target_`` of a flow."""

from pathlib import Path

from torchvision.models.optical_flow import raft_small

from tempcons.errors import check_number
from tempcons.networks.raft import RaftFlow, SmallImageRaftFlow
from tempcons.networks.weights import registry
from tempcons.networks.weights.assets import list_assets, load_asset
from tempcons.networks.weights.fetch import fetch_packaged
from tempcons.networks.weights.load import load_raft


def pretrained_raft(weights: str | Path, updates: int = 12) -> RaftFlow:
    """Load RAFT, large or small as the weights are, with ``updates`` refinement iterations.

    Args:
        weights: "flow" (bundled), "raft-small", "raft-large", or a checkpoint of torchvision or of RAFT's authors.

    Raises:
        TempconsError: the weights are missing or damaged, or there is no update.

    Example:
        >>> import tempcons, torch
        >>> a = torch.rand(1, 3, 64, 64)
        >>> forward, backward = tempcons.pretrained_raft("flow", updates=2).pair(a, a.roll(2, dims=3))
        >>> round(forward[0, 0].median().item())  # px to the right
        2
    """
    check_number("family.flow.updates", updates, 1)
    weights = str(weights)
    if weights not in list_assets():
        fetch_packaged({weights} & registry.entries().keys())
        network = load_raft(registry.find_file(weights))
        return RaftFlow(network, updates, "raft-small" if network.mask_predictor is None else "raft-large")
    network = raft_small(weights=None)
    network.load_state_dict(load_asset(weights, "flow").tensors)
    return SmallImageRaftFlow(network, updates, "raft-small-own")
