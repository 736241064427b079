"""The HTML report of a sweep: the trade-off between its jobs' metrics, and their videos."""

import io
from collections.abc import Callable
from functools import partial
from math import inf
from pathlib import Path

import pandas as pd
from matplotlib import style
from matplotlib.figure import Figure

from tempcons.run.report.page import Video, data_url, templates, title_of
from tempcons.run.sweep.plot import plot_settings, plot_training, swept_columns
from tempcons.run.sweep.results import command_line, count_states, describe_job, read_curves, read_jobs, read_metrics
from tempcons.run.sweep.tables import format_cells, jobs_table

# Below this fraction of the direct edit's sharpness, a low e_warp is attributed to blur.
MIN_SHARPNESS = 0.9
MAX_VIDEOS = 24
STYLES = ("default", "dark_background")
MARKERS = "x+*dsv^<>ph"


def write_sweep_page(folder: Path) -> Path:
    """Write ``DIR/report.html``, a self-contained page like a run's report.

    Raises:
        InputError: ``folder`` has no sweep, or no job is finished.
    """
    jobs, metrics = read_jobs(folder), read_metrics(folder)
    table = jobs_table(jobs, metrics)
    videos = read_videos(folder, jobs, metrics[metrics.is_result])
    settings = {str(name): describe_job(job) for name, job in jobs.iterrows()}
    training = partial(plot_training, read_curves(folder, jobs), jobs=settings)
    html = templates.get_template("sweep.html").render(
        title=f"Sweep {folder.resolve().name}",
        subtitle=count_states(jobs),
        clock=videos[0] if videos else None,
        pareto=[plot_url(metrics, name) for name in STYLES],
        by_setting=[plot_url(table, name, plot_settings) for name in STYLES if swept_columns(table)],
        training=[plot_url(metrics, name, training) for name in STYLES],
        sharp=MIN_SHARPNESS,
        jobs=dict(enumerate(format_cells(table).to_dict("records"), 1)),
        unfinished=[
            f"{job.state}: {describe_job(job)} {job.error}" for _, job in jobs[jobs.state != "done"].iterrows()
        ],
        videos=videos,
        command=command_line(folder),
    )
    path = folder / "report.html"
    path.write_text(html, encoding="utf-8")
    return path


def draw_pareto(metrics: pd.DataFrame) -> Figure:
    """Plot e_warp against LPIPS to the direct edit: jobs, each edit's Pareto front, and other methods."""
    figure = Figure(figsize=(8, 5), layout="constrained")
    axes = figure.subplots()
    axes.set(xlabel="LPIPS to the direct edit", ylabel="E_warp")
    results = metrics[metrics.is_result].reset_index()
    for (edit, clip), jobs in results.groupby(["edit", "clip"], sort=False):
        front = pareto_front(jobs)
        (line,) = axes.plot(front.distance, front.e_warp, label=f"{edit}, {Path(clip).name}")
        colour = line.get_color()
        fill_colours = ["none" if sharpness < MIN_SHARPNESS else colour for sharpness in jobs.sharpness]
        axes.scatter(jobs.distance, jobs.e_warp, facecolors=fill_colours, edgecolors=colour, zorder=2)
        for index, job in jobs.iterrows():
            axes.annotate(f"{index + 1}", (job.distance, job.e_warp), (5, 5), textcoords="offset points")
    others = metrics[~metrics.is_result & (metrics.method != "phase1")].drop_duplicates(["distance", "e_warp"])
    for marker, (method, rows) in zip(MARKERS, others.groupby("method", sort=False), strict=False):
        axes.scatter(rows.distance, rows.e_warp, color="gray", marker=marker, label=title_of(str(method)))
    axes.set_ylim(bottom=0)
    axes.legend()
    return figure


def pareto_front(jobs: pd.DataFrame) -> pd.DataFrame:
    """Return the jobs that are Pareto-optimal in e_warp and distance, sorted by distance."""
    ordered = jobs.sort_values(["distance", "e_warp"])
    return ordered[ordered.e_warp < ordered.e_warp.cummin().shift(fill_value=inf)]


def plot_url(metrics: pd.DataFrame, style_name: str, draw: Callable[[pd.DataFrame], Figure] = draw_pareto) -> str:
    """Render a plot in a matplotlib style, and return it as a data URL."""
    file = io.BytesIO()
    with style.context(style_name):
        draw(metrics).savefig(file, format="png", dpi=130)
    return data_url("image/png", file.getvalue())


def read_videos(folder: Path, jobs: pd.DataFrame, results: pd.DataFrame) -> list[Video]:
    """Read the first job's direct edit and each job's result.

    Videos whose length differs from the first one's are left out, because they can't play in sync with it.
    """
    selected = list(zip(results.job, results.method, strict=True))[:MAX_VIDEOS]
    direct = folder / selected[0][0] / "direct.mp4"
    videos = [Video.read(direct)] if direct.exists() else []
    for number, (job, method) in enumerate(selected, 1):
        if (path := folder / job / f"{method}.mp4").exists():
            title = f"{number}: {describe_job(jobs.loc[job])}"
            videos.append(Video.read(path, name=job, title=title, link=f"{job}/report.html"))
    return [video for video in videos if len(video.info) == len(videos[0].info)]
