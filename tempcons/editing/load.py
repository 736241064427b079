"""Load an edit as a function of codes and generator."""

from dataclasses import replace

import torch
from torch import Tensor

from tempcons.editing.config import EditConfig
from tempcons.editing.editor import Edit
from tempcons.errors import ConfigError
from tempcons.networks.family import Family
from tempcons.networks.image_generator import ImageGenerator


def load_edit(config: EditConfig, family: Family) -> Edit:
    """Load a single edit at its strength.

    Raises:
        WeightsError: a file is missing, damaged, or made for another generator.
        ConfigError: when the edit is applied, if it doesn't return codes of the same shape and a generator.
    """
    editor = config.editor
    edit = editor.load(family, config.total_strength)

    def apply(codes: Tensor, generator: ImageGenerator) -> tuple[Tensor, ImageGenerator]:
        match edit.apply(generator.plain_codes(codes), generator):
            case Tensor(shape=codes.shape) as edited, ImageGenerator() as adapted:
                # A last row that the network doesn't read names the code's frame, and stays.
                return torch.cat([edited[:, :-1], codes[:, -1:]], 1) if adapted.spare_row else edited, adapted
        finding = f"{type(editor).__name__} gave no codes of shape {tuple(codes.shape)} and generator"
        raise ConfigError("edit", finding, "its function must return both")

    if not isinstance(edit, Edit):
        raise ConfigError("edit", f"{type(editor).__name__}.load gave no Edit", "return Edit(function)")
    return replace(edit, apply=apply)
