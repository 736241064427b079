"""Temporally consistent semantic video editing.

The names here are the public interface; deeper paths are internal. docs/develop.md has a map of the folders.
"""

import os
import sys
from importlib import import_module
from typing import TYPE_CHECKING, Any

from tempcons.compat import import_hook
from tempcons.errors import TempconsError

if TYPE_CHECKING:
    from tempcons.api import Result, apply, compose, edit, frame, paint, steady
    from tempcons.compositing.filter_file import save_filter
    from tempcons.compositing.layer import Layer
    from tempcons.compositing.renderer import Renderer
    from tempcons.compositing.viewport import Viewport
    from tempcons.consistency.added_losses import AddedLoss
    from tempcons.consistency.flow_masks import FlowMaskCallback
    from tempcons.consistency.generator_phase import GeneratorTunePhase
    from tempcons.consistency.latent_phase import LatentMLPPhase
    from tempcons.consistency.losses import masked_mean
    from tempcons.consistency.metrics.ewarp import e_warp
    from tempcons.consistency.metrics.warp_error import WarpError
    from tempcons.consistency.pairs import AnchorPairDataModule, stack_pair
    from tempcons.consistent import Consistent, load, make_consistent, prepare_phases
    from tempcons.editing.editor import Edit, Editor
    from tempcons.editing.inversion.interface import Inversion
    from tempcons.faces.masks.choice import choose_parser
    from tempcons.faces.tracking.selection import PersonChoice
    from tempcons.faces.tracking.tracker import Tracker
    from tempcons.networks.flow import DISFlow, FarnebackFlow, FlowNetwork
    from tempcons.networks.render import render_frames
    from tempcons.networks.weights.flow import pretrained_raft
    from tempcons.run.baselines.interface import Baseline
    from tempcons.run.pipeline import run_pipeline
    from tempcons.run.sweep.page import draw_pareto, write_sweep_page
    from tempcons.run.sweep.results import read_jobs, read_metrics
    from tempcons.tools.filters.catalogue import find_filter
    from tempcons.video.buffer import RgbBuffer

__version__ = "0.1.0"
__all__ = [
    "AddedLoss",
    "AnchorPairDataModule",
    "Baseline",
    "Consistent",
    "DISFlow",
    "Edit",
    "Editor",
    "FarnebackFlow",
    "FlowMaskCallback",
    "FlowNetwork",
    "GeneratorTunePhase",
    "Inversion",
    "LatentMLPPhase",
    "Layer",
    "PersonChoice",
    "Renderer",
    "Result",
    "RgbBuffer",
    "TempconsError",
    "Tracker",
    "Viewport",
    "WarpError",
    "apply",
    "choose_parser",
    "compose",
    "draw_pareto",
    "e_warp",
    "edit",
    "find_filter",
    "frame",
    "load",
    "make_consistent",
    "masked_mean",
    "paint",
    "prepare_phases",
    "pretrained_raft",
    "read_jobs",
    "read_metrics",
    "render_frames",
    "run_pipeline",
    "save_filter",
    "stack_pair",
    "steady",
    "write_sweep_page",
]

# These modules are imported when one of their names is first used, because most of them need PyTorch, which is slow.
_LAZY = {
    "api": "Result apply compose edit frame paint steady",
    "compositing.filter_file": "save_filter",
    "compositing.layer": "Layer",
    "compositing.renderer": "Renderer",
    "compositing.viewport": "Viewport",
    "consistency.added_losses": "AddedLoss",
    "consistency.flow_masks": "FlowMaskCallback",
    "consistency.generator_phase": "GeneratorTunePhase",
    "consistency.latent_phase": "LatentMLPPhase",
    "consistency.losses": "masked_mean",
    "consistency.metrics.ewarp": "e_warp",
    "consistency.metrics.warp_error": "WarpError",
    "consistency.pairs": "AnchorPairDataModule stack_pair",
    "consistent": "Consistent load make_consistent prepare_phases",
    "editing.editor": "Edit Editor",
    "editing.inversion.interface": "Inversion",
    "faces.masks.choice": "choose_parser",
    "faces.tracking.selection": "PersonChoice",
    "faces.tracking.tracker": "Tracker",
    "networks.flow": "DISFlow FarnebackFlow FlowNetwork",
    "networks.render": "render_frames",
    "networks.weights.flow": "pretrained_raft",
    "run.baselines.interface": "Baseline",
    "run.pipeline": "run_pipeline",
    "run.sweep.page": "draw_pareto write_sweep_page",
    "run.sweep.results": "read_jobs read_metrics",
    "tools.filters.catalogue": "find_filter",
    "video.buffer": "RgbBuffer",
}

if not TYPE_CHECKING:  # type checkers would accept any name

    def __getattr__(name: str) -> Any:
        for module, names in _LAZY.items():
            if name in names.split():
                return getattr(import_module(f"{__name__}.{module}"), name)
        if name == "api":  # the manuals of earlier releases use it without an import
            return import_module(f"{__name__}.api")
        raise AttributeError(f"module {__name__!r} has no attribute {name!r}", name=name, obj=sys.modules[__name__])


def __dir__() -> list[str]:
    return sorted({*globals(), *__all__})


# Must be set before torch loads. Spinning threads waste the cores when other programs are running.
os.environ.setdefault("OMP_WAIT_POLICY", "passive")
sys.meta_path.insert(0, import_hook)  # resolves the import paths of earlier releases
