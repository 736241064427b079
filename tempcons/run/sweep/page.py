"""The HTML report of a sweep: the trade-off between its jobs' metrics, and their videos."""

import io
from collections.abc import Callable
from functools import partial
from math import inf
from pathlib import Path
from urllib.parse import quote

import pandas as pd
from matplotlib import style
from matplotlib.axes import Axes
from matplotlib.figure import Figure

from tempcons.consistency.stage_names import SOURCE
from tempcons.run.report.page import Video, data_url, templates, title_of
from tempcons.run.sweep.folders import Folders, is_sweep, write_in_sweep
from tempcons.run.sweep.plot import ERROR_BARS, ERRORS, escape_math, plot_differences, plot_settings, plot_training
from tempcons.run.sweep.results import command_line, count_states, describe_job, metrics_of, read_curves
from tempcons.run.sweep.study import read_study
from tempcons.run.sweep.summary import summarise
from tempcons.run.sweep.tables import group_means, jobs_table
from tempcons.run.sweep.variants import Variant, group_jobs, has_spread, swept_columns

# Below this fraction of the direct edit's sharpness, a low e_warp is attributed to blur.
MIN_SHARPNESS = 0.9
MAX_VIDEOS = 24
POINT = ["edit", "clip", "phase", "settings", "method", "is_result"]  # the rows of one point agree in these
STYLES = ("default", "dark_background")
MARKERS = "x+*dsv^<>ph"


def write_sweep_page(folder: Folders, all_clips: bool = False) -> Path:
    """Write ``DIR/report.html``, a self-contained page like a run's report.

    Args:
        folder: as for :func:`tempcons.read_jobs`. Several runs get their page in the folder that holds them all.
        all_clips: also show the clips that the sweep's latest command doesn't have.

    Raises:
        InputError: ``folder`` has no jobs, or no job is finished.

    Example:
        >>> import tempcons
        >>> tempcons.write_sweep_page("outputs/sweeps/NAME")  # doctest: +SKIP
    """
    study = read_study(folder, all_clips=all_clips)
    jobs = study.jobs
    root = study.root
    metrics = metrics_of(study)
    table = jobs_table(jobs, metrics)
    variants = group_jobs(table)
    unit = variants[0].unit
    results, *comparisons = summarise(table, study)
    videos = read_videos(root, jobs, metrics[metrics.is_result], variants)
    labels = {job: variant.label for variant in variants for job in variant.jobs}
    metrics = metrics[metrics.job.isin(labels)]
    metrics = metrics.assign(settings=metrics.job.map(labels))  # so that the points have the numbers of the rows
    points = _pooled_clips(metrics) if unit == "clip" else metrics
    training = partial(plot_training, read_curves(root, jobs.loc[list(labels)]), jobs=labels)
    html = templates.get_template("sweep.html").render(
        title=f"{'Sweep' if is_sweep(folder) else 'Runs in'} {root.resolve().name}",
        subtitle=count_states(jobs),
        clock=videos[0] if videos else None,
        pareto=[plot_url(points, name) for name in STYLES],
        by_setting=[plot_url(table, name, plot_settings) for name in STYLES if swept_columns(table)],
        training=[plot_url(metrics, name, training) for name in STYLES],
        sharp=MIN_SHARPNESS,
        results=results,
        comparisons=comparisons,
        differences=[plot_url(table, name, plot_differences) for name in STYLES if comparisons],
        unit=unit,
        each_clip=summarise(table, each_clip=True)[0] if unit == "clip" else None,
        links={_report_url(job): describe_job(jobs.loc[job]) for job in table.job},
        error_bars=ERROR_BARS.format(unit=unit) if has_spread(variants) else "",
        has_lai=table.e_warp_lai2018.notna().any(),
        unfinished=[
            f"{job.state}: {describe_job(job)} {job.error}" for _, job in jobs[jobs.state != "done"].iterrows()
        ],
        videos=videos,
        command=command_line(folder),
    )
    return write_in_sweep(root, "report.html", html.encode())


def _report_url(job: str) -> str:
    return f"{quote(job)}/report.html"


def _pooled_clips(metrics: pd.DataFrame) -> pd.DataFrame:
    """Average each clip's seeds, and give all clips one name, so that :func:`draw_pareto` draws their mean."""
    clips = group_means(metrics, POINT)
    return clips.assign(clip=f"{clips['clip'].nunique()} clips")


def draw_pareto(metrics: pd.DataFrame) -> Figure:
    """Plot E_warp and E_lai against LPIPS to the direct edit: jobs, each edit's Pareto front, and other methods.

    Jobs that differ only in their seed are one point, with bars of one standard deviation.

    Example:
        >>> import tempcons
        >>> metrics = tempcons.read_metrics("outputs/sweeps/NAME")  # doctest: +SKIP
        >>> tempcons.draw_pareto(metrics).savefig("pareto.png")  # doctest: +SKIP
    """
    errors = [error for error in ERRORS if error in metrics and metrics[error].notna().any()] or ["e_warp"]
    figure = Figure(figsize=(2 + 6 * len(errors), 5), layout="constrained")
    by_seed = metrics.groupby(POINT, sort=False, dropna=False)
    values = by_seed[[*errors, "distance", "sharpness"]]
    points = pd.concat([values.mean(), values.std().fillna(0).add_suffix("_std")], axis=1).reset_index()
    for axes, error in zip(figure.subplots(1, len(errors), squeeze=False)[0], errors, strict=True):
        _draw_error(axes, points, error, line_style="-" if len(points) < len(metrics) else ":")
    figure.axes[0].legend()
    return figure


def _draw_error(axes: Axes, points: pd.DataFrame, error: str, line_style: str) -> None:
    """Draw the panel of one warping error. ``points`` has the means over the seeds, and their ``*_std``."""
    axes.set(xlabel="LPIPS to the direct edit", ylabel=ERRORS[error])
    for (edit, clip), jobs in points[points.is_result].reset_index().groupby(["edit", "clip"], sort=False):
        front = pareto_front(jobs, error)
        (line,) = axes.plot(front.distance, front[error], line_style, label=escape_math(f"{edit}, {Path(clip).name}"))
        colour = line.get_color()
        fill_colours = ["none" if sharpness < MIN_SHARPNESS else colour for sharpness in jobs.sharpness]
        axes.errorbar(jobs.distance, jobs[error], jobs[f"{error}_std"], jobs.distance_std, "none", color=colour, lw=1)
        axes.scatter(jobs.distance, jobs[error], facecolors=fill_colours, edgecolors=colour, zorder=2)
        for index, job in jobs.iterrows():
            axes.annotate(f"{index + 1}", (job.distance, job[error]), (5, 5), textcoords="offset points")
    others = points[~points.is_result & ~points.method.isin(["phase1", "phase2", SOURCE])].drop_duplicates(
        ["method", "distance", error]
    )
    for marker, (method, rows) in zip(MARKERS, others.groupby("method", sort=False), strict=False):
        label = escape_math(title_of(str(method)))
        axes.scatter(rows.distance, rows[error], color="gray", marker=marker, label=label)
    axes.set_ylim(0, 1.05 * axes.get_ylim()[1])
    axes.ticklabel_format(axis="y", scilimits=(-4, -4))


def pareto_front(jobs: pd.DataFrame, error: str = "e_warp") -> pd.DataFrame:
    """Return the jobs that are Pareto-optimal in a warping error and distance, sorted by distance."""
    ordered = jobs.dropna(subset=error).sort_values(["distance", error])
    return ordered[ordered[error] < ordered[error].cummin().shift(fill_value=inf)]


def plot_url(metrics: pd.DataFrame, style_name: str, draw: Callable[[pd.DataFrame], Figure] = draw_pareto) -> str:
    """Render a plot in a matplotlib style, and return it as a data URL."""
    file = io.BytesIO()
    with style.context(style_name):
        draw(metrics).savefig(file, format="png", dpi=130)
    return data_url("image/png", file.getvalue())


def read_videos(folder: Path, jobs: pd.DataFrame, results: pd.DataFrame, variants: list[Variant]) -> list[Video]:
    """Read the first job's direct edit and each job's result, beginning with the first job of every variant.

    Videos whose length differs from the first one's are left out, because they can't play in sync with it.
    """
    methods = results.set_index("job").method
    ordered = sorted(
        (rank, number, job) for number, variant in enumerate(variants, 1) for rank, job in enumerate(variant.jobs)
    )
    direct = folder / variants[0].jobs[0] / "direct.mp4"
    videos = [Video.read(direct)] if direct.exists() else []
    for _, number, job in ordered[:MAX_VIDEOS]:
        if (path := folder / job / f"{methods[job]}.mp4").exists():
            title = f"{number}: {describe_job(jobs.loc[job])}"
            videos.append(Video.read(path, name=job, title=title, link=_report_url(job)))
    return [video for video in videos if len(video.info) == len(videos[0].info)]
