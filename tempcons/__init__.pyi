# The public names. Type checkers read this file, and so does lazy_loader when the package is imported.

from .api import (
    Result as Result,
    compose as compose,
    edit as edit,
    run_pipeline as run_pipeline,
    steady as steady,
)
from .compositing.layer import Layer as Layer
from .compositing.renderer import Renderer as Renderer
from .compositing.viewport import Viewport as Viewport
from .consistency.added_losses import AddedLoss as AddedLoss
from .consistency.flow_masks import FlowMaskCallback as FlowMaskCallback
from .consistency.generator_phase import GeneratorTunePhase as GeneratorTunePhase
from .consistency.latent_phase import LatentMLPPhase as LatentMLPPhase
from .consistency.losses import masked_mean as masked_mean
from .consistency.metrics.ewarp import e_warp as e_warp
from .consistency.metrics.warp_error import WarpError as WarpError
from .consistency.pairs import AnchorPairDataModule as AnchorPairDataModule, stack_pair as stack_pair
from .consistent import (
    Consistent as Consistent,
    load as load,
    make_consistent as make_consistent,
    prepare_phases as prepare_phases,
)
from .editing.editor import Edit as Edit, Editor as Editor
from .editing.inversion.interface import Inversion as Inversion
from .errors import TempconsError as TempconsError
from .faces.masks.choice import choose_parser as choose_parser
from .faces.tracking.selection import PersonChoice as PersonChoice
from .faces.tracking.tracker import Tracker as Tracker
from .networks.flow import DISFlow as DISFlow, FarnebackFlow as FarnebackFlow, FlowNetwork as FlowNetwork
from .networks.render import render_frames as render_frames
from .networks.weights.flow import pretrained_raft as pretrained_raft
from .run.baselines.interface import Baseline as Baseline
from .run.sweep.page import draw_pareto as draw_pareto, write_sweep_page as write_sweep_page
from .run.sweep.results import read_jobs as read_jobs, read_metrics as read_metrics
from .studio.api import apply as apply, frame as frame, paint as paint
from .studio.filters.catalogue import find_filter as find_filter
from .studio.filters.file import save_filter as save_filter
from .video.buffer import RgbBuffer as RgbBuffer

__version__: str
