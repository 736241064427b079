"""The direct edit of a clip's face crops."""

from dataclasses import dataclass, replace
from itertools import pairwise
from typing import Any

import numpy as np

from tempcons.base.frames import Frames, Positions
from tempcons.base.settings.frame_filter import FrameFilter
from tempcons.consistency.edited_video import AnchorWindow, EditedVideo, Rendering, anchor_windows
from tempcons.faces.aligned import Aligned


@dataclass(frozen=True, kw_only=True)
class EditedCrops(EditedVideo):
    """The direct edit of a clip's face crops, in the cache. It has full strength, whatever its span."""

    aligned: Frames
    # The rendering without the edit, if a later stage needs it. For a style with a frame filter, only every few frames
    # are rendered, and each is repeated until the next.
    unedited: Rendering | None
    # The image filter for the rest of the frame, if the edit is a style with one.
    frame_filter: FrameFilter | None = None

    @classmethod
    def of(cls, edited: Rendering, unedited: Rendering | None, aligned: Aligned, **fields: Any) -> EditedCrops:
        """Join the renderings of aligned frames; by default, the middle frame of each scene is its anchor."""
        fields = {"windows": anchor_windows(aligned.scenes, None, None), "scenes": tuple(aligned.scenes)} | fields
        return cls(**vars(edited), unedited=unedited, aligned=aligned.frames, frame_ids=aligned.frame_ids, **fields)

    def excerpt(self, positions: Positions) -> EditedCrops:
        """Return the edit of the frames at ascending positions, which must contain the anchor."""
        edges = np.searchsorted(positions, [*(scene.start for scene in self.scenes), len(self.frame_ids)]).tolist()
        scenes = tuple(range(start, stop) for start, stop in pairwise(edges) if start < stop)
        anchor = list(positions).index(self.anchor)
        per_frame = ("frame_ids", "rarity")
        return replace(
            self.select(positions),
            unedited=self.unedited and self.unedited.select(positions),
            aligned=self.aligned.select(positions),
            windows=tuple(AnchorWindow(anchor, scene) for scene in scenes if anchor in scene),
            scenes=scenes,
            masks=self.masks and self.masks.select(positions),
            **{name: values[positions] for name in per_frame if (values := getattr(self, name)) is not None},
        )
