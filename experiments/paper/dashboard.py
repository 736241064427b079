"""Make a W&B workspace for a sweep, or for a whole project.

    python -m experiments.paper.dashboard ENTITY --group lambda_r_alpha

Needs an account and ``pip install "tempcons[dashboard]"``. Runs logged offline are sent with ``wandb sync``.
"""

import argparse
import os
import sys
from collections.abc import Sequence
from typing import Any

from tempcons.base.settings.cli import report_errors
from tempcons.errors import ConfigError
from tempcons.run.sweep.plot import CURVES, PANELS, STAGES

METRICS = ("e_warp", "e_warp_reduction", "lpips", "drift", "sharpness", "motion", "followed", "blinks")
SETTINGS = ("lambda_r", "alpha", "seed")
# Blurring or freezing the video also lowers E_warp, so it is plotted against each cost.
COSTS = ("lpips", "drift", "sharpness", "motion", "followed")
BARS = {
    "E_warp before and after": [f"{stage}/e_warp" for stage in STAGES],
    "reduction of E_warp in percent": ["phase1/e_warp_reduction", "phase2/e_warp_reduction"],
}
MEDIA = ("side_by_side", "slices", "masks_phase1", "masks_phase2")
# Only runs with phase=full have these, and the video "full".
DELIVERED = ("source/e_warp", "delivered_without_phases/e_warp", "delivered/e_warp")


def make_workspace(entity: str, project: str, group: str | None) -> Any:
    """Build an unsaved workspace with results, the curves of both phases, videos and images."""
    import wandb_workspaces.reports.v2 as wr
    import wandb_workspaces.workspaces as ws

    axes: list[Any] = [*map(wr.Config, SETTINGS), *map(wr.SummaryMetric, METRICS)]
    results: list[Any] = [
        wr.ScatterPlot(title=f"E_warp against {PANELS[name]}", x=wr.SummaryMetric(name), y=wr.SummaryMetric("e_warp"))
        for name in COSTS
    ]
    results += [wr.BarPlot(title=title, metrics=list(keys)) for title, keys in BARS.items()]
    results.append(wr.ParallelCoordinatesPlot(columns=[wr.ParallelCoordinatesPlotColumn(axis) for axis in axes]))
    curves: list[Any] = [wr.LinePlot(title=title, x="step", y=[key]) for key, title in CURVES.items()]
    delivered: list[Any] = [
        wr.BarPlot(title="E_warp of the face", metrics=list(DELIVERED)),
        wr.MediaBrowser(media_keys=["full"]),
    ]
    sections = [
        ws.Section(name="Results", panels=results, is_open=True),
        ws.Section(name="Training: phase 1, then phase 2", panels=curves, is_open=True),
        ws.Section(name="Delivered video (phase=full)", panels=delivered),
    ]
    media = wr.MediaBrowser(media_keys=list(MEDIA), num_columns=2)
    sections.append(ws.Section(name="Videos and images", panels=[media], is_open=True))
    runs = ws.RunsetSettings(filters=[ws.Metric("Group") == group] if group else [])
    name = f"tempcons: {group}" if group else "tempcons"
    return ws.Workspace(entity=entity, project=project, name=name, sections=sections, runset_settings=runs)


def main(arguments: Sequence[str]) -> None:
    """Create the workspace and print its URL."""
    parser = argparse.ArgumentParser(description=(__doc__ or "").splitlines()[0])
    parser.add_argument("entity", help="W&B user or team")
    parser.add_argument("--project", default=os.environ.get("WANDB_PROJECT") or "tempcons")
    parser.add_argument("--group", help="name of a sweep's folder; default: all runs")
    options = parser.parse_args(arguments)
    with report_errors():
        print(save(options.entity, options.project, options.group))


def save(entity: str, project: str, group: str | None) -> str:
    """Save the workspace on W&B, and return its URL.

    Raises:
        ConfigError: the extra isn't installed, there is no account, or W&B can't be reached.
    """
    import wandb

    try:
        wandb.Api()
        return make_workspace(entity, project, group).save().url
    except ImportError as error:
        hint = 'pip install "tempcons[dashboard]"'
        raise ConfigError("dashboard", "wandb-workspaces isn't installed", hint) from error
    except (wandb.errors.UsageError, wandb.errors.CommError) as error:
        raise ConfigError("dashboard", f"W&B refused ({error})", "log in with wandb login") from error


if __name__ == "__main__":
    main(sys.argv[1:])
