"""Temporally consistent semantic video editing.

The names here are the public interface; deeper paths are internal. docs/develop.md has a map of the folders.
"""

import ast
import os
import sys
from importlib import import_module
from pathlib import Path
from typing import TYPE_CHECKING, Any

from tempcons.compat import import_hook
from tempcons.errors import TempconsError as TempconsError

# This is the one list of the public names. Type checkers read it as it is. Python imports a name only when it is first
# used, because most of them need PyTorch, which is slow to load.
if TYPE_CHECKING:
    from tempcons.api import (
        Result as Result,
        apply as apply,
        compose as compose,
        edit as edit,
        frame as frame,
        paint as paint,
        steady as steady,
    )
    from tempcons.compositing.filter_file import save_filter as save_filter
    from tempcons.compositing.layer import Layer as Layer
    from tempcons.compositing.renderer import Renderer as Renderer
    from tempcons.compositing.viewport import Viewport as Viewport
    from tempcons.consistency.added_losses import AddedLoss as AddedLoss
    from tempcons.consistency.flow_masks import FlowMaskCallback as FlowMaskCallback
    from tempcons.consistency.generator_phase import GeneratorTunePhase as GeneratorTunePhase
    from tempcons.consistency.latent_phase import LatentMLPPhase as LatentMLPPhase
    from tempcons.consistency.losses import masked_mean as masked_mean
    from tempcons.consistency.metrics.ewarp import e_warp as e_warp
    from tempcons.consistency.metrics.warp_error import WarpError as WarpError
    from tempcons.consistency.pairs import AnchorPairDataModule as AnchorPairDataModule, stack_pair as stack_pair
    from tempcons.consistent import (
        Consistent as Consistent,
        load as load,
        make_consistent as make_consistent,
        prepare_phases as prepare_phases,
    )
    from tempcons.editing.editor import Edit as Edit, Editor as Editor
    from tempcons.editing.inversion.interface import Inversion as Inversion
    from tempcons.faces.masks.choice import choose_parser as choose_parser
    from tempcons.faces.tracking.selection import PersonChoice as PersonChoice
    from tempcons.faces.tracking.tracker import Tracker as Tracker
    from tempcons.networks.flow import DISFlow as DISFlow, FarnebackFlow as FarnebackFlow, FlowNetwork as FlowNetwork
    from tempcons.networks.render import render_frames as render_frames
    from tempcons.networks.weights.flow import pretrained_raft as pretrained_raft
    from tempcons.run.baselines.interface import Baseline as Baseline
    from tempcons.run.pipeline import run_pipeline as run_pipeline
    from tempcons.run.sweep.page import draw_pareto as draw_pareto, write_sweep_page as write_sweep_page
    from tempcons.run.sweep.results import read_jobs as read_jobs, read_metrics as read_metrics
    from tempcons.tools.filters.catalogue import find_filter as find_filter
    from tempcons.video.buffer import RgbBuffer as RgbBuffer

__version__ = "0.1.0"


def _public_names() -> dict[str, str]:
    """Return the module of each name that this file re-exports with ``import NAME as NAME``."""
    nodes = ast.walk(ast.parse(Path(__file__).read_bytes()))
    imports = (node for node in nodes if isinstance(node, ast.ImportFrom))
    return {alias.name: str(node.module) for node in imports for alias in node.names if alias.asname == alias.name}


_MODULES = _public_names()

if not TYPE_CHECKING:  # type checkers would accept any name
    __all__ = sorted(_MODULES)

    def __getattr__(name: str) -> Any:
        if name in _MODULES:
            return getattr(import_module(_MODULES[name]), name)
        if name == "api":  # the manuals of earlier releases use it without an import
            return import_module(f"{__name__}.api")
        raise AttributeError(f"module {__name__!r} has no attribute {name!r}", name=name, obj=sys.modules[__name__])


def __dir__() -> list[str]:
    return sorted({*globals(), *_MODULES})


# Must be set before torch loads. Spinning threads waste the cores when other programs are running.
os.environ.setdefault("OMP_WAIT_POLICY", "passive")
sys.meta_path.insert(0, import_hook)  # resolves the import paths of earlier releases
