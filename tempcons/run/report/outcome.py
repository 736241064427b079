"""The folder and the notebook view of what the phases have made."""

import html
from collections.abc import Mapping
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

from tempcons.base.frames import Frames, reduced_size
from tempcons.base.runtime.machine import environment
from tempcons.base.runtime.new_files import all_or_nothing
from tempcons.base.warp import ABSOLUTE_THRESHOLD_PX2, RELATIVE_THRESHOLD
from tempcons.consistency.edited_video import EditedVideo
from tempcons.consistency.metrics.evaluate import LONG_STEP, SOURCE_FLOW_PX
from tempcons.consistency.outcome import Outcome
from tempcons.consistency.result_file import StoredResult, write_results
from tempcons.consistency.stage_names import SOURCE
from tempcons.networks.family import Family
from tempcons.networks.module_generator import ModuleGenerator, unwrapped
from tempcons.networks.training.run_log import write_curves
from tempcons.run.metrics.columns import columns_of
from tempcons.run.metrics.table import COLUMNS
from tempcons.run.report.page import data_url
from tempcons.run.report.report import Run, table, write_report
from tempcons.run.report.summary import ROWS
from tempcons.video.clip import FOLDER_FPS
from tempcons.video.labels import side_by_side
from tempcons.video.write import VideoSettings, write_video


def videos_of(outcome: Outcome) -> dict[str, Frames]:
    """Return the source, if there is one, and the frames after each stage, without the padding of the phases."""
    direct = outcome.direct
    videos = {} if direct.aligned is None else {"input": direct.aligned}
    videos |= {name: stage.frames for name, stage in outcome.stages.items()}
    if not isinstance(direct.generator, ModuleGenerator):
        return videos
    height, width = (direct.generator.zoom * side for side in direct.generator.image_size)
    return {name: Frames(frames.take(slice(None))[:, :height, :width]) for name, frames in videos.items()}


def report_of(outcome: Outcome, name: str, fps: float = FOLDER_FPS, **manifest: Any) -> Run:
    """Collect the contents of the report; ``manifest`` adds entries to the manifest."""
    settings = outcome.settings
    conditions = metric_conditions(outcome.direct, outcome.networks) | {"frames": len(outcome.videos["direct"])}
    return Run(
        title=f"{name}, {settings['recipe']}",
        videos=videos_of(outcome),
        fps=fps,
        metrics=outcome.measured,
        conditions=conditions,
        manifest={"steps": [], "weights": outcome.networks.records, **manifest, "environment": environment()},
        settings=settings,
        results=[StoredResult.of("codes", outcome.last, outcome.direct.frame_ids, outcome.metrics)],
        slice_row=settings["metrics"]["slice_row"],
        masks={phase: training.masks for phase, training in outcome.trainings.items()},
        curve=outcome.curve,
        are_faces=False,
    )


def write_outcome(
    folder: Path, outcome: Outcome, report: Run, written: Mapping[str, Path] | None = None
) -> dict[str, Path]:
    """Write the report, the curves and the results into a folder. Return its videos and images, and ``written``."""
    with all_or_nothing(folder):
        write_curves(folder, outcome.curve, {phase: training.epochs for phase, training in outcome.trainings.items()})
        published = outcome.settings["family"]["generator"]
        write_results(folder, report.results, unwrapped(outcome.networks.generator), published, outcome.networks.device)
        return write_report(folder, report, written)


def notebook_view(videos: Mapping[str, Frames] | Path, metrics: Mapping[str, float]) -> str:
    """Return HTML with videos side by side, or a file of them, above the table of each stage's metrics."""
    with TemporaryDirectory(prefix="tempcons-") as folder:
        if not isinstance(videos, Path):
            videos = write_video(Path(folder, "videos.mp4"), side_by_side(videos), VideoSettings(FOLDER_FPS))
        source = data_url("video/mp4", videos.read_bytes())
    player = f'<video src="{source}" controls loop autoplay muted style="max-width: 100%"></video>'
    rows = {stage: {name: metrics.get(f"{stage}/{name}") for name in COLUMNS} for stage in ROWS if stage != SOURCE}
    rows = {stage: row for stage, row in rows.items() if row["e_warp"] is not None}
    if "direct" not in rows:
        return player
    columns = columns_of(rows)
    lines = [["", *columns], *([title, *row.values()] for title, row in table(rows, columns, "direct").items())]
    body = "".join(f"<tr>{''.join(f'<td>{html.escape(cell)}</td>' for cell in line)}</tr>" for line in lines)
    return f"{player}<table>{body}</table>"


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
        "lip_motion": "the standard deviation of the mouth's opening, relative to the source",
        "blinks": "how far the lids close where the source's eyes are closed, relative to the source",
        "motion": "mean length of visible flow, relative to the direct edit",
    }
