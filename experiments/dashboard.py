"""Make a W&B workspace for a sweep, or for a whole project.

    python -m experiments.dashboard ENTITY --group lambda_r_alpha

Needs an account and ``pip install "tempcons[dashboard]"``. Runs logged offline are sent with ``wandb sync``.
"""

import argparse
import sys
from collections.abc import Sequence
from typing import Any

from tempcons.errors import ConfigError
from tempcons.settings.cli import report_errors

METRICS = ("e_warp", "e_long", "distance", "sharpness", "motion")
SETTINGS = ("lambda_r", "alpha", "seed")
CURVES = ("e_warp", "lpips", "sharpness", "loss")
MEDIA = ("full", "side_by_side", "slices", "masks_phase1", "masks_phase2")


def make_workspace(entity: str, project: str, group: str | None) -> Any:
    """Build an unsaved workspace with results, the curves of both phases, videos and images."""
    import wandb_workspaces.reports.v2 as wr
    import wandb_workspaces.workspaces as ws

    axes = [*map(wr.Config, SETTINGS), *map(wr.SummaryMetric, METRICS)]
    # Blurring or freezing the video also lowers e_warp, so always plot it against another metric.
    results = [
        wr.ScatterPlot(title=f"e_warp and {name}", x=wr.SummaryMetric(name), y=wr.SummaryMetric("e_warp"))
        for name in ("distance", "sharpness")
    ]
    results.append(wr.ParallelCoordinatesPlot(columns=[wr.ParallelCoordinatesPlotColumn(axis) for axis in axes]))
    sections = [ws.Section(name="Results", panels=results, is_open=True)]
    for phase in ("phase1", "phase2"):
        curves = [wr.LinePlot(title=name, x=f"{phase}-epoch", y=[f"{phase}-{name}"]) for name in CURVES]
        sections.append(ws.Section(name=phase, panels=curves, is_open=True))
    media = wr.MediaBrowser(media_keys=list(MEDIA), num_columns=2)
    sections.append(ws.Section(name="Videos and images", panels=[media], is_open=True))
    runs = ws.RunsetSettings(filters=[ws.Metric("Group") == group] if group else [])
    name = f"tempcons: {group}" if group else "tempcons"
    return ws.Workspace(entity=entity, project=project, name=name, sections=sections, runset_settings=runs)


def main(arguments: Sequence[str]) -> None:
    """Create the workspace and print its URL."""
    parser = argparse.ArgumentParser(description=(__doc__ or "").splitlines()[0])
    parser.add_argument("entity", help="W&B user or team")
    parser.add_argument("--project", default="tempcons")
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
