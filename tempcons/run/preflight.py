"""Checks and setup before a run: components, folders, weights, seeds, threads and the device."""

import logging
import random
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import replace
from pathlib import Path

import numpy as np
import torch

from tempcons.base.runtime.allocator import keep_freed_memory
from tempcons.base.runtime.new_files import check_folder
from tempcons.base.runtime.threads import limit_threads
from tempcons.consistency.setup.checks import check_components
from tempcons.editing.styles.file import read_style
from tempcons.errors import ConfigError, MissingWeightsError, NotCachedError, TempconsError
from tempcons.faces.masks.choice import tracking_weights
from tempcons.networks.device import pick_device
from tempcons.networks.family import CPU_SIZE, GPU_SIZE, Family
from tempcons.networks.generator import FaceGenerator
from tempcons.networks.weights import registry
from tempcons.networks.weights.arrays import holds_style
from tempcons.networks.weights.fetch import IS_DRY_RUN, fetch_packaged
from tempcons.networks.weights.settings import MOBILE, FamilyConfig
from tempcons.run.config import Config
from tempcons.video.clip import DEMO

log = logging.getLogger(__name__)


def prepare_run(config: Config, folder: Path) -> torch.device:
    """Check the run's requirements early, set up the process, and return the device to compute on.

    Raises:
        TempconsError: a folder can't be written to, weights are missing, or there is no GPU for official networks.
    """
    logging.getLogger("pytorch_lightning").setLevel(logging.WARNING)
    check_components(config.family, [config.recipe, config.compare], config.trainer, config.logger)
    for path in (folder, Path(config.output.cache)):
        check_folder(path)
    fetch_files(config)
    # A dry run has fetched nothing, and goes on until it needs such a file.
    registry.require(n for n in config.official_weights() if not (config.dry_run and registry.entry(n).when_needed))
    random.seed(config.seed)
    np.random.seed(config.seed)
    torch.manual_seed(config.seed)
    limit_threads(config.trainer.num_threads)
    if config.family.generator == MOBILE:  # at 1024 px, fragmentation would waste gigabytes
        keep_freed_memory()
    return pick_device(config.trainer, config.family)


def check_invertible(family: Family, config: Config) -> None:
    """Raise ConfigError if the generator comes from a run that has fitted it to the frames of its own clip."""
    if isinstance(family.generator, FaceGenerator) and family.generator.is_fitted_to_clip:
        finding = f"{config.family.generator} has the detail or the warp of one clip, and renders only that clip"
        remedy = (
            "use it with its run's result.safetensors as codes, or read that run with tempcons.load. "
            "A run with inversion=pti gives a generator for other clips of the person"
        )
        raise ConfigError("family", finding, remedy)


def fetch_files(config: Config) -> None:
    """Download the small files that a first run needs. The official networks must be fetched explicitly.

    Raises:
        ConfigError: a text prompt is invalid. This is checked first, to avoid a needless download.
        WeightsError: a download failed.
    """
    for part in config.all_parts:
        part.check_texts()
    fetch_packaged(needed_files(config))


def needed_files(config: Config) -> list[str]:
    """Return the names of the published files that a run needs before its first stage."""
    return [*config.official_weights(), *(["demo-clip"] if config.clip.path == DEMO else [])]


@contextmanager
def without_downloads(config: Config) -> Iterator[None]:
    """Print the files that a run would download, and let nothing inside the context fetch them.

    Raises:
        NotCachedError: a stage needs one of them.
    """
    names = [*needed_files(config), *tracking_weights(commercial_use=False)]
    if config.composites:
        edits = [person.edit for person in (config, *config.others) if person.edit.domain == "in"]
        names += [name for edit in edits for part in edit.parts for name in part.result_check_weights]
    for item in map(registry.entry, dict.fromkeys(names)):
        if item.when_needed and not item.is_on_machine:
            print(f"a run would download {item.name}: {item.what} ({item.licence})")
    try:
        with IS_DRY_RUN.set(True):
            yield
    except TempconsError as error:
        missing = error.__cause__ or error  # a missing demo clip is reported as an error of the input
        if isinstance(missing, MissingWeightsError) and all(registry.entry(n).when_needed for n in missing.names):
            raise NotCachedError("weights") from error
        raise


def family_for_styles(config: Config, device: torch.device) -> FamilyConfig:
    """Return the family's settings, with no larger a default size than every style file was trained for.

    A size that the user has set stays, with a warning.

    Raises:
        WeightsError: a style file is damaged, or was learned for another family.
    """
    family = config.family
    if family.generator != MOBILE:  # only this generator has other layers for each size
        return family
    files = (getattr(part.editor, "file", None) for person in (config, *config.others) for part in person.edit.parts)
    size = family.size or (CPU_SIZE if device.type == "cpu" else GPU_SIZE)
    paths = [Path(file) for file in files if file]
    for path in filter(holds_style, paths):
        trained = read_style(path, family.name).size
        if trained >= size:
            continue
        finding = f"style: {path} was trained for {trained} px"
        if config.family.size:
            log.warning("%s, and is blurred at %d px; set family.size=%d, or learn it again", finding, size, trained)
        else:
            log.info("%s, so the generator renders that size; learn it again for more", finding)
            family = replace(family, size=trained)
            size = trained
    return family
