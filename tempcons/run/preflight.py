"""Checks and setup before a run: components, folders, weights, seeds, threads and the device."""

import logging
import random
from pathlib import Path

import numpy as np
import torch

from tempcons.base.runtime.allocator import keep_freed_memory
from tempcons.base.runtime.new_files import check_folder
from tempcons.base.runtime.threads import limit_threads
from tempcons.consistency.setup.checks import check_components
from tempcons.errors import ConfigError
from tempcons.networks.device import pick_device
from tempcons.networks.family import Family
from tempcons.networks.generator import FaceGenerator
from tempcons.networks.weights import registry
from tempcons.networks.weights.fetch import fetch_packaged
from tempcons.networks.weights.settings import MOBILE
from tempcons.run.config import Config
from tempcons.video.clip import DEMO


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
