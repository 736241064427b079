"""The warping error of whole videos, as a metric of torchmetrics."""

from collections.abc import Callable
from functools import partial
from typing import Any

import torch
from torch import Tensor
from torchmetrics import Metric

from tempcons.base.frames import reduced_size
from tempcons.consistency.metrics.ewarp import OwnFlow, SourceFlow, ValueRange, normalised, range_of
from tempcons.errors import check_shape
from tempcons.networks.flow import DISFlow, FarnebackFlow, FlowNetwork, move_networks
from tempcons.networks.weights.flow import pretrained_raft

FLOWS: dict[str, Callable[[], FlowNetwork]] = {
    "dis": DISFlow,
    "farneback": FarnebackFlow,
    "raft": partial(pretrained_raft, "flow"),
    "raft-large": partial(pretrained_raft, "raft-large", 20),
}
MIN_SIDE = 12  # px; DIS refuses smaller images


class WarpError(Metric):
    """The flicker of videos: the squared difference of neighbouring frames, after optical flow has aligned them.

    With the flow F from frame t to t+1, its visibility mask M, and intensities on the scale [0, 1], a pair's error is

        sum_p M(p) |V_t(p) - V_t+1(p + F(p))|^2 / sum_p M(p).

    ``compute`` returns the mean over all pairs of all processes, as a float32 scalar; NaN if there are none.

    - ``update(video, source)`` gives ``e_warp_lai2018`` (Lai et al. 2018). F and M are the source's, and the error is
      averaged over the channels.
    - ``update(video)`` gives ``e_warp`` (Xu et al. 2022, Eq. 9). F and M are the video's own, and the error is summed
      over the channels. A frozen video scores 0.

    Args:
        flow: "dis", "farneback", "raft" (the small bundled one), "raft-large" (a download), or a ``FlowNetwork``.
        value_range: the values of black and white. By default (0, 255) for uint8, and otherwise (-1, 1).
        size: larger frames are reduced to this longer side in px. None measures at the video's size.
        kwargs: for ``torchmetrics.Metric``.

    Raises:
        ValueError: an unknown flow, or an empty range.
        TempconsError: the weights of "raft-large" haven't been downloaded.

    Example:
        >>> import tempcons, torch
        >>> source = 0.9 * torch.rand(1, 3, 32, 32).expand(4, 3, 32, 32)
        >>> video = source + torch.tensor([0.0, 0.1, 0.0, 0.1]).view(4, 1, 1, 1)
        >>> tempcons.WarpError(value_range=(0, 1))(video, source)
        tensor(0.0100)
    """

    is_differentiable = higher_is_better = full_state_update = False
    plot_lower_bound = 0.0

    flow: FlowNetwork
    # The sums of the errors and the numbers of pairs, each (2,): without a source, and with one.
    errors: Tensor
    pairs: Tensor

    def __init__(
        self,
        flow: str | FlowNetwork = "dis",
        value_range: ValueRange | None = None,
        size: int | None = None,
        **kwargs: Any,
    ) -> None:
        super().__init__(**kwargs)
        if isinstance(flow, str) and flow not in FLOWS:
            raise ValueError(f"flow must be a FlowNetwork or one of {', '.join(FLOWS)}, got {flow!r}")
        if value_range is not None and not value_range[0] < value_range[1]:
            raise ValueError(f"value_range must be (black, white), such as (0, 1), got {value_range}")
        # As a submodule, RAFT would enter the user's checkpoints, and follow their model's half() and train().
        vars(self)["flow"] = FLOWS[flow]() if isinstance(flow, str) else flow
        self.value_range, self.size = value_range, size
        self.add_state("errors", torch.zeros(2, dtype=torch.float32), dist_reduce_fx="sum")
        self.add_state("pairs", torch.zeros(2, dtype=torch.long), dist_reduce_fx="sum")

    @torch.no_grad()
    def update(self, video: Tensor, source: Tensor | None = None) -> None:
        """Add the T - 1 pairs of one scene. A cut within it would count as flicker.

        Args:
            video: (T, 3, H, W) of any dtype.
            source: (T, 3, h, w) the frames that the video was made from. They are resized to the video's.

        Raises:
            ValueError: a wrong shape, or values outside the range.
        """
        check_shape(video, (None, 3, None, None), "video")
        size = reduced_size((video.shape[2], video.shape[3]), self.size)
        if len(video) < 2 or min(size) < MIN_SIDE:
            raise ValueError(f"video needs 2 frames of {MIN_SIDE} px or more, got {len(video)} of {min(size)} px")
        video_range = self.value_range or range_of(video)
        if source is not None:
            check_shape(source, (len(video), 3, None, None), "source")
            source_range = self.value_range or range_of(source)
        move_networks(video.device, self.flow)

        @torch.autocast(video.device.type, enabled=False)
        def measure(t: int) -> Tensor:
            a, b = normalised(video[t : t + 2], video_range, "video").chunk(2)
            if source is None:
                return OwnFlow.estimate(self.flow, a, b, self.size).e_warp
            source_a, source_b = normalised(source[t : t + 2], source_range, "source").to(a).chunk(2)
            return SourceFlow.estimate(self.flow, source_a, source_b, size).error(a, b)

        errors = torch.cat([measure(t) for t in range(len(video) - 1)]).to(self.device)
        self.errors[int(source is not None)] += errors.nansum()
        self.pairs[int(source is not None)] += errors.isfinite().sum()

    def compute(self) -> Tensor:
        """Return the mean error; ValueError if only some of the videos had a source."""
        if self.pairs.all():
            raise ValueError("errors with and without a source can't be averaged; use one WarpError for each")
        return self.errors.sum() / self.pairs.sum()
