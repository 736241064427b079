"""Choose the parser that an edit's licence allows."""

from collections.abc import Callable

from tempcons.faces import detection, lids, mesh
from tempcons.faces.masks import hands, open_parser, person
from tempcons.faces.masks.trained_parser import trained_parser
from tempcons.faces.mesh_detection import Parser
from tempcons.networks.weights.fetch import fetch_packaged


def tracking_weights(commercial_use: bool) -> tuple[str, ...]:
    """Return the names of the downloads that the tracker needs."""
    shared = mesh.WEIGHTS, lids.WEIGHTS, detection.WEIGHTS, hands.PALM_WEIGHTS, hands.HAND_WEIGHTS
    return (*shared, person.PERSON_WEIGHTS) if commercial_use else shared


def choose_parser(commercial_use: bool) -> Callable[[], Parser]:
    """Fetch the tracker's networks, and return a factory of parsers. The trained one is for research only.

    Raises:
        WeightsError: a network can't be fetched.

    Example:
        >>> import tempcons
        >>> parser = tempcons.choose_parser(commercial_use=True)
        >>> tracker = tempcons.Tracker(tempcons.PersonChoice(), parser, fps=30)
    """
    fetch_packaged(tracking_weights(commercial_use))
    return open_parser.OpenParser if commercial_use else trained_parser
