"""Choose the generator's size for a user's style file, which may be trained for 256 px alone."""

import logging
from dataclasses import replace
from pathlib import Path

import torch

from tempcons.editing.styles.file import read_style
from tempcons.networks.family import CPU_SIZE, GPU_SIZE
from tempcons.networks.weights.arrays import holds_style
from tempcons.networks.weights.settings import MOBILE, FamilyConfig
from tempcons.run.config import Config

log = logging.getLogger(__name__)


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
