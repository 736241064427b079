"""Setting up a run: checks, the clip, the networks, the cache and the loggers."""

import glob
import logging
from collections.abc import Iterator
from contextlib import AbstractContextManager, contextmanager, nullcontext
from dataclasses import dataclass, replace
from pathlib import Path

from tempcons.base.cache import Cache
from tempcons.base.runtime import run_files
from tempcons.base.runtime.folder_claim import Claim, claim_folder
from tempcons.base.settings.named_inputs import named_inputs
from tempcons.consistency.setup.checks import check_trainable
from tempcons.networks.context import Context
from tempcons.networks.device import explain_memory
from tempcons.networks.family import load_family
from tempcons.networks.training.gpu import describe_device
from tempcons.networks.training.run_log import RunLog
from tempcons.run.config import Config
from tempcons.run.metrics.identity import FaceNetwork, load_face_network
from tempcons.run.preflight import check_invertible, family_for_styles, prepare_run
from tempcons.video.clip import read_clip
from tempcons.video.clip_frames import Clip

log = logging.getLogger(__name__)


@dataclass(frozen=True)
class Job:
    """The inputs and resources of one run."""

    config: Config
    folder: Path  # the folder in which the outputs end up
    claim: Claim | None  # on that folder; None for a dry run
    clip: Clip
    context: Context
    run_log: RunLog
    face_network: FaceNetwork | None  # the network of the identity metrics, if they are enabled

    @property
    def is_photo(self) -> bool:
        """Whether the input has a single frame."""
        return len(self.clip.frames) == 1

    @property
    def is_direct(self) -> bool:
        """Whether the direct edit is delivered without phases or metrics, as for a photo or a draft."""
        return self.is_photo or self.config.draft

    @property
    def composites(self) -> bool:
        """Whether the edit is composited into the source. Otherwise the run ends with the aligned crops."""
        return self.is_photo or self.config.composites

    @property
    def staging(self) -> Path | None:
        """The folder that the outputs are written to, until they are published. A dry run has none."""
        return self.claim.staging if self.claim else None


def claim_for_run(config: Config, folder: Path) -> AbstractContextManager[Claim | None]:
    """Return :func:`claim_folder` for a run. A dry run leaves the folder as it is, and gets None."""
    return nullcontext() if config.dry_run else claim_folder(folder, named_inputs(config.composed))


@contextmanager
def open_job(config: Config, folder: Path, claim: Claim | None = None) -> Iterator[Job]:
    """Read the clip, load the networks and start the loggers. Checks that can fail come before any slow stage.

    Raises:
        TempconsError: invalid input or settings, missing weights, or a GPU that runs out of memory inside the context.
    """
    device = prepare_run(config, folder)
    cache = Cache(Path(config.output.cache), dry_run=config.dry_run)
    source = read_clip(config.clip, cache)
    family = load_family(family_for_styles(config, device), device, config.inversion.encoder)
    check_invertible(family, config)
    check_trainable(family.generator, config.phase, config.trainer)
    budget = config.composed["budget"].get("name")
    log.info("device: %s, generator: %d px, budget: %s", describe_device(device), family.size, budget)
    face_network = load_face_network(device) if config.metrics.identity and not config.dry_run else None
    is_photo = len(source.frames) == 1
    if claim:
        claim.reserve(*_output_names(config, is_photo))
    # Without phases there is nothing to log, and W&B takes seconds to start.
    loggers = [] if is_photo or config.draft or config.dry_run else config.logger
    staging = claim.staging if claim else folder
    trainer = replace(config.trainer, root_dir=str(staging))
    with explain_memory(config.trainer.name), RunLog(loggers, staging, config.composed) as run_log:
        context = Context(family, cache, trainer, config.seed, run_log.loggers, config.metrics.every_epochs)
        context = replace(context, log_id=run_log.id, log_gradients=config.metrics.gradients)
        config.edit.span.check(source.timestamps_s)
        for part in config.all_parts:
            part.log_texts()
        if is_photo:
            log.info("%s is a photo, so the phases and the metrics are skipped", source.source.name)
        yield Job(config, folder, claim, source, context, run_log, face_network)


def _output_names(config: Config, is_photo: bool) -> list[str]:
    """Return the patterns of the files that a run may write, apart from its logs."""
    names = [run_files.MANIFEST]
    if is_photo or config.composites:
        names += [*(run_files.PHOTO if is_photo else run_files.VIDEO), run_files.FILTER]
        if config.render.layer:
            names += ["layer.png" if is_photo else "layer.mov"]
    if not is_photo and not config.draft:
        names += [*run_files.REPORT, *(f"{glob.escape(name)}.mp4" for name in config.baselines)]
        if config.compare is not None:
            names += [f"recipe_{config.compare.recipe}.mp4"]
    if any(getattr(part.editor, "examples", None) for part in config.all_parts):
        names += run_files.STYLE
    return names
