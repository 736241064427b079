"""A sweep as one page: the trade-off between its jobs' metrics, and their videos."""

import io
from math import inf
from pathlib import Path

import pandas as pd
from matplotlib import style
from matplotlib.figure import Figure

from tempcons.report.page import Video, data_url, templates, title_of
from tempcons.sweep.results import command_line, count, describe, read_jobs, read_metrics
from tempcons.sweep.tables import format_cells, jobs_table

# Below this share of the direct edit's sharpness, a low e_warp is bought with blur.
SHARP = 0.9
MOST_RESULTS = 24
MARKERS = "x+*dsv^<>ph"


def write_sweep_page(folder: Path) -> Path:
    """Write ``DIR/report.html``, one file like a run's page.

    Raises:
        InputError: no sweep, or nothing finished.
    """
    jobs, metrics = read_jobs(folder), read_metrics(folder)
    table = jobs_table(jobs, metrics)
    videos = read_videos(folder, jobs, metrics[metrics.is_result])
    html = templates.get_template("sweep.html").render(
        title=f"Sweep {folder.resolve().name}",
        subtitle=count(jobs),
        clock=videos[0] if videos else None,
        light=plot_url(metrics, "default"),
        dark=plot_url(metrics, "dark_background"),
        sharp=SHARP,
        jobs=dict(enumerate(format_cells(table).to_dict("records"), 1)),
        unfinished=[f"{job.state}: {describe(job)} {job.error}" for _, job in jobs[jobs.state != "done"].iterrows()],
        videos=videos,
        command=command_line(folder),
    )
    path = folder / "report.html"
    path.write_text(html, encoding="utf-8")
    return path


def draw_pareto(metrics: pd.DataFrame) -> Figure:
    """e_warp against the distance to the direct edit: jobs, the Pareto front of each edit, other methods."""
    figure = Figure(figsize=(8, 5), layout="constrained")
    axes = figure.subplots()
    axes.set(xlabel="distance to the direct edit", ylabel="e_warp")
    results = metrics[metrics.is_result].reset_index()
    for (edit, clip), jobs in results.groupby(["edit", "clip"], sort=False):
        best = front(jobs)
        (line,) = axes.plot(best.distance, best.e_warp, label=f"{edit}, {Path(clip).name}")
        colour = line.get_color()
        faces = ["none" if sharpness < SHARP else colour for sharpness in jobs.sharpness]
        axes.scatter(jobs.distance, jobs.e_warp, facecolors=faces, edgecolors=colour, zorder=2)
        for at, job in jobs.iterrows():
            axes.annotate(f"{at + 1}", (job.distance, job.e_warp), (5, 5), textcoords="offset points")
    others = metrics[~metrics.is_result & (metrics.method != "phase1")].drop_duplicates(["distance", "e_warp"])
    for marker, (method, rows) in zip(MARKERS, others.groupby("method", sort=False), strict=False):
        axes.scatter(rows.distance, rows.e_warp, color="gray", marker=marker, label=title_of(str(method)))
    axes.set_ylim(bottom=0)
    axes.legend()
    return figure


def front(jobs: pd.DataFrame) -> pd.DataFrame:
    """Jobs that no other one beats in e_warp or distance without losing in the other, by distance."""
    ordered = jobs.sort_values(["distance", "e_warp"])
    return ordered[ordered.e_warp < ordered.e_warp.cummin().shift(fill_value=inf)]


def plot_url(metrics: pd.DataFrame, look: str) -> str:
    """The plot in one of matplotlib's styles, for a page."""
    file = io.BytesIO()
    with style.context(look):
        draw_pareto(metrics).savefig(file, format="png", dpi=160)
    return data_url("image/png", file.getvalue())


def read_videos(folder: Path, jobs: pd.DataFrame, results: pd.DataFrame) -> list[Video]:
    """The first job's direct edit and every job's result; those of another length than the first can't play with it."""
    shown = list(zip(results.job, results.method, strict=True))[:MOST_RESULTS]
    direct = folder / shown[0][0] / "direct.mp4"
    videos = [Video.read(direct)] if direct.exists() else []
    for number, (job, method) in enumerate(shown, 1):
        if (path := folder / job / f"{method}.mp4").exists():
            title = f"{number}: {describe(jobs.loc[job])}"
            videos.append(Video.read(path, name=job, title=title, link=f"{job}/report.html"))
    return [video for video in videos if len(video.info) == len(videos[0].info)]
