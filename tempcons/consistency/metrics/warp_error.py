"""The warping error of whole videos, as a metric of torchmetrics."""

import hashlib
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from functools import partial
from itertools import pairwise
from pathlib import Path
from typing import Any

import numpy as np
import torch
from torch import Tensor, distributed
from torchmetrics import Metric

from tempcons.base.frames import reduced_size
from tempcons.consistency.metrics.ewarp import (
    AMBIGUOUS_RANGE,
    NAME_THE_RANGE,
    UNIT_FLOOR,
    OwnFlow,
    SourceFlow,
    ValueRange,
    is_far_outside,
    normalised,
    range_of,
    seems_unit_range,
)
from tempcons.networks.flow import DISFlow, FarnebackFlow, FlowNetwork, move_networks
from tempcons.networks.weights.flow import pretrained_raft
from tempcons.networks.weights.registry import is_path

RAFT_UPDATES = 20  # as in the paper's released code
FLOWS: dict[str, Callable[[], FlowNetwork]] = {
    "dis": DISFlow,
    "farneback": FarnebackFlow,
    "raft": partial(pretrained_raft, "flow"),
    **{name: partial(pretrained_raft, name, RAFT_UPDATES) for name in ("raft-small", "raft-large")},
}
MIN_SIDE = 12  # px; DIS refuses smaller images

Frame = list[Tensor]  # a video's frame (1, 3, H, W) in [-1, 1], followed by that of its source if there is one
CHANNELS = (1, 3)
Video = Tensor | np.ndarray


def named_flow(name: str) -> FlowNetwork:
    """Return the flow of one of the ``FLOWS``, or of a RAFT checkpoint; WeightsError if that can't be loaded."""
    return FLOWS[name]() if name in FLOWS else pretrained_raft(name, RAFT_UPDATES)


class WarpError(Metric):
    """The flicker of videos: the squared difference of neighbouring frames, after optical flow has aligned them.

    With the flow F from frame t to t+1, its visibility mask M, and intensities on the scale [0, 1], a pair's error is::

        sum_p M(p) |V_t(p) - V_t+1(p + F(p))|^2 / sum_p M(p)

    ``compute`` returns the mean over all pairs of all processes, as a float32 scalar; NaN if there are none.

    - ``update(video, source)`` gives ``e_warp_lai2018`` (Lai et al. 2018). F and M are the source's, and the error is
      averaged over the channels.
    - ``update(video)`` gives ``e_warp`` (Xu et al. 2022, Eq. 9). F and M are the video's own, and the error is summed
      over the channels. A frozen video scores 0.

    The result has no gradient. For a loss, use :func:`tempcons.e_warp`.

    Args:
        flow: "dis", "farneback", "raft" (the bundled one), the downloads "raft-small" and "raft-large", the path of a
            RAFT checkpoint, or a ``FlowNetwork``.
        value_range: the values of black and white. Without it, pixels of 8 bits are read as (0, 255), and others as
            (-1, 1). A first video that could also lie in (0, 1) is then refused.
        size: larger frames are reduced to this longer side in px. None measures at the video's size.
        kwargs: for ``torchmetrics.Metric``.

    Raises:
        ValueError: an unknown flow, or an empty range.
        TempconsError: RAFT's weights can't be downloaded or read.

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
    settings: Tensor  # a hash of the arguments

    def __init__(
        self,
        flow: str | Path | FlowNetwork = "dis",
        value_range: ValueRange | None = None,
        size: int | None = None,
        **kwargs: Any,
    ) -> None:
        super().__init__(**kwargs)
        flow = str(flow) if isinstance(flow, Path) else flow
        if isinstance(flow, str) and flow not in FLOWS and not is_path(flow):
            raise ValueError(f"flow must be a FlowNetwork, a checkpoint, or one of {', '.join(FLOWS)}, got {flow!r}")
        if value_range is not None and not value_range[0] < value_range[1]:
            raise ValueError(f"value_range must be (black, white), such as (0, 1), got {value_range}")
        # As a submodule, RAFT would enter the user's checkpoints, and follow their model's half() and train().
        with _in_float32():
            vars(self)["flow"] = named_flow(flow) if isinstance(flow, str) else flow
        self.value_range = value_range
        self.size = size
        self.add_state("errors", torch.zeros(2, dtype=torch.float32), dist_reduce_fx="sum")
        self.add_state("pairs", torch.zeros(2, dtype=torch.long), dist_reduce_fx="sum")
        # A MetricCollection merges the metrics whose states are equal after the first video, which can be by chance.
        digest = hashlib.sha256(repr((flow if isinstance(flow, str) else id(flow), value_range, size)).encode())
        self.add_state("settings", torch.tensor(list(digest.digest())), dist_reduce_fx="max")
        self._last_frames: list[Frame] = []  # of each clip of the last update
        self._is_in_forward = False
        self._signed: set[str] = set()  # the inputs that have had negative values, so a bright clip may follow

    def update(self, video: Video, source: Video | None = None, continues: bool | None = None) -> None:
        """Add the T - 1 pairs of one scene, or of each scene of a batch. A cut within one would count as flicker.

        Args:
            video: (T, C, H, W) or (B, T, C, H, W) of any dtype, with 1 or 3 channels, which may also come last.
            source: the frames that the video was made from. They are resized to the video's.
            continues: for a long video in chunks. If true, the last frame of the previous update and the first frame
                of this one are a pair too. If it is given at all, a chunk may have a single frame.

        Raises:
            ValueError: a wrong or ambiguous shape or range, or a chunk that doesn't fit the last.
        """
        given = {"video": video} if source is None else {"video": video, "source": source}
        clips = {name: as_clips(values, name) for name, values in given.items()}
        count, length, _, height, width = clips["video"].shape
        device = clips["video"].device
        side = min(reduced_size((height, width), self.size))
        if side < MIN_SIDE:
            raise ValueError(f"video needs frames of {MIN_SIDE} px or more, got {side} px")
        if length < (2 if continues is None else 1):
            raise ValueError(f"video needs 2 frames, got {length}; for a chunk of a longer video, pass continues=True")
        if source is not None and (found := tuple(clips["source"].shape[:2])) != (count, length):
            raise ValueError(f"source must have the video's numbers of clips and frames, {count, length}, got {found}")
        earlier = self._last_frames if continues else []
        shapes = [values.shape[2:] for values in clips.values()]
        if earlier and (len(earlier), [image.shape[1:] for image in earlier[0]]) != (count, shapes):
            raise ValueError("this chunk has other sizes or inputs than the last; for a new video pass continues=False")
        ranges = {name: self._checked_range(values, name) for name, values in clips.items()}
        last_frames = []

        def frames_of(clip: int) -> Iterator[Frame]:
            yield from ([image.to(device) for image in frame] for frame in earlier[clip : clip + 1])
            for t in range(length):
                frame = [normalised(clips[name][clip, t, None], ranges[name], name).to(device) for name in clips]
                yield frame
            last_frames.append(frame)

        with _in_float32(), torch.autocast(device.type, enabled=False):
            move_networks(device, self.flow)
            measured = [self._error(*pair) for clip in range(count) for pair in pairwise(frames_of(clip))]
        self._last_frames = last_frames
        if measured:
            errors = torch.cat(measured).to(self.device)
            self.errors[int(source is not None)] += errors.nansum()
            self.pairs[int(source is not None)] += errors.isfinite().sum()

    def _checked_range(self, values: Tensor, name: str) -> ValueRange:
        """Return the range of the input "video" or "source"; ValueError if it is in doubt."""
        if self.value_range is None and name not in self._signed and seems_unit_range(values):
            raise ValueError(f"{name} {AMBIGUOUS_RANGE}")
        value_range = range_of(values, self.value_range)
        lowest = values.min().item()
        if is_far_outside(values, value_range):
            found = f"[{lowest:.4g}, {values.max().item():.4g}]"
            raise ValueError(f"{name} must lie in {list(value_range)}, got {found}; {NAME_THE_RANGE}")
        if lowest < UNIT_FLOOR:
            self._signed.add(name)
        return value_range

    def _error(self, first: Frame, second: Frame) -> Tensor:
        (a, b), *sources = zip(first, second, strict=True)
        if not sources:
            return OwnFlow.estimate(self.flow, a, b, self.size).e_warp
        size = reduced_size((a.shape[2], a.shape[3]), self.size)
        return SourceFlow.estimate(self.flow, sources[0][0], sources[0][1], size).error(a, b)

    def compute(self) -> Tensor:
        """Return the mean error; ValueError if only some of the videos had a source."""
        if self.pairs.all():
            raise ValueError("errors with and without a source can't be averaged; use one WarpError for each")
        return self.errors.sum() / self.pairs.sum()

    def forward(self, *args: Any, **kwargs: Any) -> Any:
        """Like :meth:`update`, and return the error of these frames alone."""
        self._is_in_forward = True  # torchmetrics resets the states for that, but the video goes on
        try:
            return super().forward(*args, **kwargs)
        finally:
            self._is_in_forward = False

    def reset(self) -> None:
        """Forget all videos."""
        super().reset()
        if not self._is_in_forward:
            self._last_frames = []

    def sync(self, *args: Any, **kwargs: Any) -> None:
        """Gather the states of all processes. NCCL needs them on the GPU, even if nobody has moved the metric there."""
        is_distributed = distributed.is_available() and distributed.is_initialized()
        if is_distributed and distributed.get_backend(self.process_group) == "nccl" and self.device.type == "cpu":
            self.to(torch.device("cuda", torch.cuda.current_device()))
        super().sync(*args, **kwargs)

    def plot(self, val: Tensor | Sequence[Tensor] | None = None, ax: Any = None) -> Any:
        """Plot one result or several, by default the current one. Return matplotlib's figure and axes."""
        return self._plot(val, ax)

    def _apply(self, fn: Callable[[Tensor], Tensor], exclude_state: Sequence[str] = "") -> torch.nn.Module:  # type: ignore[override]
        """Follow the surrounding model to its device, but not to its dtype. In bfloat16, a sum soon stops growing."""
        return super()._apply(lambda state: state.to(fn(state).device), exclude_state)


@contextmanager
def _in_float32() -> Iterator[None]:
    """Create tensors in float32 and without gradients, and such that a later training can use the flow's network.

    Lightning's precisions such as "bf16-true" change the default dtype, and it validates in inference mode.
    """
    before = torch.get_default_dtype()
    torch.set_default_dtype(torch.float32)
    try:
        with torch.inference_mode(False), torch.no_grad():
            yield
    finally:
        torch.set_default_dtype(before)


def as_clips(video: Video, name: str) -> Tensor:
    """Return one video or a batch of videos as (B, T, 3, H, W), with the same dtype.

    The channels may come before or after the height and width, and there may be one or three. One grey video may also
    be (T, H, W).

    Raises:
        ValueError: it is no array, or its shape doesn't say where the channels are.
    """
    if isinstance(video, np.ndarray):
        video = torch.from_numpy(np.require(video, requirements=["C", "W"]))  # PyTorch refuses video[..., ::-1]
    if not isinstance(video, Tensor):
        raise ValueError(f"{name} must be a tensor or an ndarray, got {type(video).__name__}; stack its frames")
    shape = tuple(video.shape)
    if video.ndim == 3:
        if 3 in (shape[0], shape[-1]):
            remedy = f"pass {name}[None] for one frame, or {name}[:, None] for grey frames"
            raise ValueError(f"{name} has the shape {shape}, which may be one picture or a grey video; {remedy}")
        video = video[:, None]
    if video.ndim not in (4, 5) or not {video.shape[-3], video.shape[-1]} & set(CHANNELS):
        remedy = "give it as (T, C, H, W) or (B, T, C, H, W), with 1 or 3 channels"
        if video.ndim in (4, 5) and shape[-4] in CHANNELS:
            remedy += f"; if its channels come before its frames, pass {name}.transpose(-4, -3)"
        raise ValueError(f"{name} has the shape {shape}; {remedy}")
    if video.shape[-3] not in CHANNELS:
        video = video.movedim(-1, -3)
    return (video if video.ndim == 5 else video[None]).expand(-1, -1, 3, -1, -1)
