"""The folder and the notebook view of what the phases have made."""

import html
from collections.abc import Mapping
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

from tempcons.base.frames import Frames
from tempcons.base.runtime.machine import environment
from tempcons.base.runtime.new_files import all_or_nothing
from tempcons.consistency.outcome import Outcome
from tempcons.consistency.result_file import StoredResult, write_results
from tempcons.consistency.stage_names import SOURCE
from tempcons.networks.module_generator import ModuleGenerator, unwrapped
from tempcons.networks.training.run_log import write_curves
from tempcons.run.metrics.columns import columns_of
from tempcons.run.metrics.crops import metric_conditions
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
