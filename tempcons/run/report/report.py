"""The report of a run: videos, slices, metrics, a manifest, and an HTML page that shows them."""

import json
import shutil
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import numpy as np
import torch
import yaml
from PIL import Image
from torch import Tensor
from torchvision.utils import flow_to_image, make_grid

from tempcons.base.cache import write_json
from tempcons.base.frames import Frames
from tempcons.base.runtime.machine import environment
from tempcons.consistency.metrics.common_pairs import describe_left_out
from tempcons.consistency.metrics.evaluate import VideoMetrics, by_logged_key, logged_metrics, with_reduction
from tempcons.consistency.monitoring.mask_images import PairMasks
from tempcons.consistency.result_file import StoredResult
from tempcons.consistency.settings import PHASE_NAMES, PLAN, USED
from tempcons.consistency.stage_names import CONTROLS, SOURCE
from tempcons.networks.context import Context
from tempcons.networks.weights import registry
from tempcons.networks.weights.settings import FACE_RECOGNITION
from tempcons.run.config import Config
from tempcons.run.metrics import delivered
from tempcons.run.metrics.columns import columns_of, per_frame_csv
from tempcons.run.metrics.full_frames import MEASURED, Metrics
from tempcons.run.metrics.reconstruction import PICTURE, Reconstruction
from tempcons.run.metrics.table import cells
from tempcons.run.report.charts import CURVE_PARTS, build_chart, validation_charts
from tempcons.run.report.page import Video, data_url, templates, title_of
from tempcons.run.report.summary import describe_gain, summary_table
from tempcons.video.clip_frames import Clip
from tempcons.video.labels import side_by_side, write_slices
from tempcons.video.write import VideoSettings, write_video

FULL_COLUMNS = (*MEASURED, *delivered.COLUMNS, "followed", "blinks")
FULL_TITLES = {"source": "Source", "direct": "Without the phases", "result": "Result"}
FULL_KEYS = {"direct": "delivered_without_phases", "result": "delivered"}  # the composited videos' names in W&B
# Chart title -> (per-frame metric, scale factor for display).
CHARTS = {
    "E_warp to the next frame, 1e-4": ("e_warp", 1e4),
    "Error along the source's flow, 1e-4": ("e_warp_lai2018", 1e4),
    "LPIPS to the direct edit": ("distance", 1.0),
    "Sharpness, 1e-4": ("sharpness_abs", 1e4),
    "Motion to the next frame, px": ("motion_px", 1.0),
}


@dataclass(frozen=True)
class Run:
    """Contents of a report."""

    title: str
    videos: Mapping[str, Frames]  # aligned frames by variant, the result last
    fps: float
    metrics: Mapping[str, VideoMetrics]  # the metrics of each variant, including "direct" and the controls
    conditions: Mapping[str, Any]  # how the metrics were computed
    manifest: Mapping[str, Any]  # the inputs, weights and stages that produced the result
    settings: Mapping[str, Any]
    results: Sequence[StoredResult] = ()  # those that :func:`tempcons.load` reads
    slice_row: float = 0.68  # row of the x-t slices, as a fraction of the height
    # flow and masks of some frames, by phase and frame id
    masks: Mapping[str, Mapping[int, PairMasks]] = field(default_factory=dict)
    # face metrics by preview video: the source, and the composited video without and with the phases
    full: Mapping[Path, Metrics] = field(default_factory=dict)
    are_faces: bool = True  # the videos show aligned face crops; a user's own codes may show anything
    are_references: bool = False  # the videos hold reference frames, which aren't neighbours in the clip
    curve: Sequence[Mapping[str, float]] = ()  # the points of both phases' training curve
    reconstruction: Reconstruction | None = None  # None if nothing was inverted

    @property
    def inversion(self) -> str | None:
        """The name of the inversion; None for a user's own codes."""
        return self.settings.get(USED, {}).get("inversion")

    @property
    def summaries(self) -> dict[str, dict[str, Any]]:
        """Summary metrics by variant."""
        return {name: metrics.summary for name, metrics in self.metrics.items()}

    @property
    def face(self) -> dict[str, Metrics]:
        """Metrics of the face in full frames, by video."""
        return {path.stem: metrics for path, metrics in self.full.items()}

    @property
    def logged(self) -> dict[str, float]:
        """The result's metrics under their names, and every video's as ``VIDEO/METRIC``, for a dashboard.

        ``e_warp_reduction`` is in percent of the direct edit's E_warp; for the delivered video, of the E_warp that it
        has without the phases.
        """
        delivered = with_reduction(self.face) if "direct" in self.face else self.face
        others = {FULL_KEYS.get(name, name): row for name, row in delivered.items()}
        if self.reconstruction:
            others["reconstruction"] = self.reconstruction.metrics
        return logged_metrics(self.summaries, list(self.videos)[-1]) | by_logged_key(others)


def provenance(config: Config, clip: Clip, context: Context) -> dict[str, Any]:
    """Return a run's manifest: its stages, its source, every network with its licence, and the machine."""
    networks = [registry.record(FACE_RECOGNITION)] if config.metrics.identity else []
    steps = [context.cache.info(Path(step["path"])) for step in context.cache.records]
    return {
        "steps": context.cache.records,
        "weights": [
            *networks,
            *context.family.records,
            *(record for step in steps for record in step.get("weights", [])),
        ],
        "source": str(clip.source),
        "environment": environment(),
    }


def write_report(folder: Path, run: Run, written: Mapping[str, Path] | None = None) -> dict[str, Path]:
    """Write videos, slices, ``metrics.json``, ``per_frame.csv``, ``manifest.json`` and ``report.html``.

    Returns:
        The files by name: those in ``written``, one video per variant, "side_by_side" with all variants, "slices",
        "reconstruction" and "masks_PHASE".
    """
    files = dict(written or {})
    settings = VideoSettings(run.fps)
    for name, frames in run.videos.items():
        files[name] = write_video(folder / f"{name}.mp4", frames, settings)
    files["side_by_side"] = write_video(folder / "side_by_side.mp4", side_by_side(run.videos), settings)
    height = next(iter(run.videos.values())).size[0]
    row = min(int(run.slice_row * height), height - 1)
    files["slices"] = write_slices(folder / "slices.png", run.videos, row)
    for phase, masks in run.masks.items():
        files[f"masks_{phase}"] = folder / f"masks_{phase}.png"
        Image.fromarray(draw_masks(masks)).save(files[f"masks_{phase}"])
    if run.reconstruction:
        files["reconstruction"] = shutil.copyfile(run.reconstruction.picture, folder / PICTURE)
    (folder / "per_frame.csv").write_bytes(per_frame_csv(run.metrics))
    write_json(folder / "metrics.json", metrics_document(run))
    outputs = {name: path.name for name, path in files.items()}
    manifest = {**run.manifest, "outputs": outputs}
    write_json(folder / "manifest.json", {**manifest, "settings": run.settings})
    (folder / "report.html").write_text(render_run(run, files, manifest), encoding="utf-8")
    return files


def metrics_document(run: Run) -> dict[str, Any]:
    """Return the contents of ``metrics.json``: summaries by variant, controls, full frames and so on."""
    summaries = run.summaries
    baselines = run.settings.get("baselines") or ()
    controls = {name: summaries.pop(name) for name in CONTROLS if name in summaries and name not in baselines}
    full = {"full_frames": run.face} if run.full else {}
    document = {**summaries, "controls": controls, **full, "conditions": run.conditions}
    if run.reconstruction:
        document["reconstruction"] = run.reconstruction.metrics | {
            "is_poor": run.reconstruction.is_poor,
            "failures": run.reconstruction.failures,
        }
    return document


def render_run(run: Run, files: Mapping[str, Path], manifest: Mapping[str, Any]) -> str:
    """Render a run's HTML page."""
    aligned = [Video.read(files[name]) for name in run.videos]
    info = aligned[0].info
    height, width = info.size
    masks = {}
    for phase, phase_masks in run.masks.items():
        title = f"{title_of(phase)}: {', '.join(mask_panels(next(iter(phase_masks.values()))))}"
        masks[title] = data_url("image/png", files[f"masks_{phase}"].read_bytes())
    # The source is far from the direct edit, so its LPIPS would flatten all other lines.
    edits = {name: metrics for name, metrics in run.metrics.items() if name != SOURCE}
    measured = {title_of(name): metrics for name, metrics in edits.items() if not metrics.problem}
    return templates.get_template("run.html").render(
        title=run.title,
        subtitle="Source and result play in sync.",
        size=f"{len(info)} frames, {run.fps:.4g} per second, {width} x {height} px",
        clock=aligned[0],
        aligned=aligned,
        slice_row=run.slice_row,
        are_faces=run.are_faces,
        full=[Video.read(path, title=FULL_TITLES.get(path.stem, "")) for path in run.full],
        full_table=table(run.face, FULL_COLUMNS, "source") if run.full else {},
        full_notes=describe_left_out(run.face),
        metrics_table=table(run.summaries, columns_of(run.summaries), "direct"),
        metrics_notes=describe_left_out(run.summaries),
        summary=summary_table(run.summaries, run.inversion),
        gain=describe_gain(run.summaries, run.face),
        reconstruction=run.reconstruction,
        reconstruction_url=run.reconstruction and data_url("image/png", run.reconstruction.picture.read_bytes()),
        curves=validation_charts(run.curve),
        plan=plan_table(run.settings.get(PLAN, {})),
        curve_parts=CURVE_PARTS,
        variants=list(measured),
        charts=[
            build_chart(title, *chart, [video.per_frame for video in measured.values()])
            for title, chart in CHARTS.items()
            if chart[0] != "e_warp_lai2018" or "input" in run.videos
        ],
        conditions=to_yaml(run.conditions),
        masks=masks,
        settings=to_yaml(run.settings),
        provenance=to_yaml(manifest),
    )


def plan_table(plan: Mapping[str, Any]) -> dict[str, dict[str, str]]:
    """Format what the phases have trained with, by value and phase."""
    phases = {title_of(name): plan[name] for name in PHASE_NAMES if name in plan}
    names = dict.fromkeys(name for record in phases.values() for name in record)
    return {name: {title: str(record.get(name, "-")) for title, record in phases.items()} for name in names}


def draw_masks(masks: Mapping[int, PairMasks]) -> np.ndarray:
    """Return an (H, W, 3) uint8 image with one row of :func:`mask_panels` per frame."""
    rows = [mask_panels(pair) for pair in masks.values()]
    images = torch.stack([image for row in rows for image in row.values()])
    grid = make_grid(images, nrow=len(rows[0]), padding=4, pad_value=0.5)
    return grid.mul(255).round().byte().permute(1, 2, 0).numpy()


def mask_panels(pair: PairMasks) -> dict[str, Tensor]:
    """Return images (3, S, S) in [0, 1] by title. Out-of-domain there is no perceptual difference mask.

    The hue of the flow shows its direction, and the saturation its magnitude relative to the frame's maximum.
    """
    images = {"frame": (pair.image.clamp(-1, 1) + 1) / 2, "flow to the anchor": flow_to_image(pair.flow) / 255}
    masks = {"visibility": pair.visible, "perceptual difference": pair.difference, "fused mask": pair.fused}
    return images | {title: mask.expand(3, -1, -1) for title, mask in masks.items() if mask is not None}


def to_yaml(value: Mapping[str, Any]) -> str:
    """Format nested settings as YAML."""
    return yaml.safe_dump(json.loads(json.dumps(value, default=str)), sort_keys=False, allow_unicode=True)


def table(rows: Mapping[str, Mapping[str, Any]], columns: Sequence[str], baseline: str) -> dict[str, dict[str, str]]:
    """Format metrics as text, by display name and column."""
    return {title_of(name): texts for name, texts in cells(rows, columns, baseline).items()}
