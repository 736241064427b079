"""Says how the crops of a run are measured."""

from typing import Any

from tempcons.base.frames import reduced_size
from tempcons.base.warp import ABSOLUTE_THRESHOLD_PX2, RELATIVE_THRESHOLD
from tempcons.consistency.edited_video import EditedVideo
from tempcons.consistency.metrics.evaluate import LONG_STEP, SOURCE_FLOW_PX
from tempcons.networks.family import Family


def metric_conditions(edited: EditedVideo, family: Family) -> dict[str, Any]:
    """Describe how a run's metrics were computed, for ``metrics.json`` and the report."""
    height, width = reduced_size(edited.frames.size, family.flow_size)
    source_size = "x".join(map(str, reduced_size(edited.frames.size, SOURCE_FLOW_PX)[::-1]))
    return {
        "frames": len(edited.frames),
        "anchor": int(edited.frame_ids[edited.anchor]),
        "warping_error": f"Xu et al. 2022, Eq. 9; summed over channels, [0, 1], {width}x{height} px",
        "flow": f"{family.measuring_flow.name} on the video itself",
        "second_flow": family.second_flow and family.second_flow.name,
        "visible": f"|f + b|^2 < {RELATIVE_THRESHOLD} (|f|^2 + |b|^2) + {ABSOLUTE_THRESHOLD_PX2} px^2",
        "e_warp_lai2018": f"Lai et al. 2018, along the source's flow; averaged over channels, [0, 1], {source_size} px",
        "long_range": f"the anchor and every {LONG_STEP}th frame",
        "pairs": "the same for all videos; e_warp_pairs and e_long_pairs count them",
        **dict.fromkeys(("lpips", "distance"), f"{family.perceptual.name}, to the direct edit"),
        "code_distance": "how far phase 1 has moved the codes on average, in the unit of alpha",
        "drift": "LPIPS between the generator before and after phase 2, on codes near the clip's",
        "sharpness": "variance of the Laplacian, relative to the direct edit",
        "coarse_detail": "the same after a Gaussian blur of 1.5 px",
        "followed": "the part of the source's motion in the face that the video has too, along Farneback's flow",
        "blinks": "how far the lids close where the source's eyes are closed, relative to the source",
        "motion": "mean length of visible flow, relative to the direct edit",
    }
