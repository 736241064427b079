"""Creates a W&B workspace for a sweep, or for a whole project. It needs an account and the extra "dashboard"."""

from collections.abc import Sequence
from importlib.util import find_spec
from typing import Any

from tempcons.consistency.stage_names import COMPARISONS, MOVED, WARP
from tempcons.errors import ConfigError
from tempcons.run.sweep.plot import CURVES, ERRORS, PANELS

# Blurring or freezing the video can lower a warping error too, so the errors are plotted against each cost.
COSTS = ("lpips", "drift", "sharpness", "coarse_detail", "motion", "followed")
METRICS = (*ERRORS, "e_warp_reduction", "e_warp_lai2018_reduction", *COSTS, "lip_motion", "blinks")
KEPT = ("followed", "lip_motion", "blinks")  # a frozen face has no flicker, so these stand beside each gain
SETTINGS = ("lambda_r", "alpha", "seed")
# Only some runs have the motion step. A panel of its own for their videos would be empty for the others.
VIDEOS = "direct", "phase1", "phase2", WARP, MOVED
BARS = {f"{name} of each stage": [f"{video}/{error}" for video in VIDEOS] for error, name in ERRORS.items()}
BARS |= {
    f"reduction of {name} by the phases, in percent": [f"{comparison}/{error}_reduction" for comparison in COMPARISONS]
    for error, name in ERRORS.items()
}
BARS |= {"motion, lips and blinks of the result (source: 1)": list(KEPT)}
BARS |= {f"{name.upper()} of the reconstruction": [f"reconstruction/{name}"] for name in ("psnr", "lpips")}
MAX_RUNS = 1000  # a panel would show only the first ten
# The setting in the logged config that names the option of a config group.
GROUP_NAMES = {"clip": "clip.path", "edit": "edit.name", "family": "family.name", "inversion": "used.inversion"}
MEDIA = ("side_by_side", "slices", "reconstruction", "masks_phase1", "masks_phase2")
# Only runs with phase=full have these, and the video "full".
DELIVERED = ("source/e_warp", "delivered_without_phases/e_warp", "delivered/e_warp")


def make_workspace(entity: str, project: str, group: str | None, group_by: Sequence[str] = ()) -> Any:
    """Build an unsaved workspace with results, the curves of both phases, videos and images.

    Args:
        group_by: settings such as "clip.path". The panels average the runs that agree in them.
    """
    import wandb_workspaces.reports.v2 as wr
    import wandb_workspaces.workspaces as ws

    def bar_plot(title: str, keys: Sequence[str]) -> Any:
        bars = MAX_RUNS * len(keys)
        return wr.BarPlot(title=title, metrics=list(keys), max_runs_to_show=MAX_RUNS, max_bars_to_show=bars)

    axes: list[Any] = [*map(wr.Config, SETTINGS), *map(wr.SummaryMetric, METRICS)]
    results: list[Any] = [
        wr.ScatterPlot(title=f"{name} against {PANELS[cost]}", x=wr.SummaryMetric(cost), y=wr.SummaryMetric(error))
        for cost in COSTS
        for error, name in ERRORS.items()
    ]
    results += [bar_plot(title, keys) for title, keys in BARS.items()]
    results.append(wr.ParallelCoordinatesPlot(columns=[wr.ParallelCoordinatesPlotColumn(axis) for axis in axes]))
    curves: list[Any] = [wr.LinePlot(title=title, x="step", y=[key]) for key, title in CURVES.items()]
    delivered: list[Any] = [
        bar_plot("E_warp of the face", DELIVERED),
        bar_plot("reduction of E_warp by the phases, in percent", ["delivered/e_warp_reduction"]),
        bar_plot("motion, lips and blinks (source: 1)", [f"delivered/{name}" for name in KEPT]),
        wr.MediaBrowser(media_keys=["full"]),
    ]
    sections = [
        ws.Section(name="Results", panels=results, is_open=True),
        ws.Section(name="Training: phase 1, then phase 2", panels=curves, is_open=True),
        ws.Section(name="Delivered video (phase=full)", panels=delivered),
    ]
    media = wr.MediaBrowser(media_keys=list(MEDIA), num_columns=2)
    sections.append(ws.Section(name="Videos and images", panels=[media], is_open=True))
    filters = [ws.Metric("Group") == group] if group else []
    runs = ws.RunsetSettings(filters=filters, groupby=[ws.Config(GROUP_NAMES.get(name, name)) for name in group_by])
    name = f"tempcons: {group}" if group else "tempcons"
    settings = ws.WorkspaceSettings(max_runs=MAX_RUNS)
    return ws.Workspace(
        entity=entity, project=project, name=name, sections=sections, settings=settings, runset_settings=runs
    )


def save(entity: str, project: str, group: str | None, group_by: Sequence[str] = ()) -> str:
    """Save the workspace on W&B, and return its URL.

    Raises:
        ConfigError: ``entity`` is a path, the extra isn't installed, there is no account, or W&B can't be reached.
    """
    if not entity or "/" in entity:
        remedy = "use tempcons sweep dashboard ENTITY --group NAME, with the name of the sweep's folder"
        raise ConfigError("dashboard", f"{entity!r} is not a W&B user or team", remedy)
    if find_spec("wandb_workspaces") is None:
        raise ConfigError("dashboard", "wandb-workspaces isn't installed", 'pip install "tempcons[dashboard]"')
    import wandb

    try:
        wandb.Api()
        return make_workspace(entity, project, group, group_by).save().url
    except (wandb.errors.UsageError, wandb.errors.CommError) as error:
        raise ConfigError("dashboard", f"W&B refused ({error})", "log in with wandb login") from error
