"""A user's own folder, with the examples of docs/develop.md and docs/tutorial.md as its files."""

import re
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest
from tiny import ROOT

# The family toy, whose generator reads 24 values.
TOY_FILES = {
    "lab/toy.py": """
import torch.nn.functional as F
from torch import nn


class Toy(nn.Module):
    def __init__(self):
        super().__init__()
        self.layer = nn.Conv2d(2, 3, 3, padding=1)

    def forward(self, codes):
        return F.interpolate(self.layer(codes.view(len(codes), 2, 3, 4)), (48, 64), mode="bicubic").tanh()
""",
    "lab/conf/family/toy.yaml": "defaults: [custom, _self_]\nname: toy\ngenerator:\n  _target_: toy.Toy\n",
}


def examples() -> dict[str, str]:
    """Return the code blocks that name a file in lab/, by that path."""
    pages = "".join((ROOT / "docs" / page).read_text(encoding="utf-8") for page in ("develop.md", "tutorial.md"))
    return dict(re.findall(r"^```\w+\n# (lab/\S+)\n(.*?)^```", pages, re.MULTILINE | re.DOTALL))


def write(folder: Path, files: dict[str, str]) -> None:
    for name, text in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text, encoding="utf-8")


@contextmanager
def own_folder(folder: Path) -> Iterator[str]:
    """Write the examples, and yield the flag that names their config folder. Their modules are forgotten afterwards."""
    write(folder, examples())
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(sys, "path", list(sys.path))
        patch.setattr(sys, "dont_write_bytecode", True)
        yield f"--config-dir={folder / 'lab' / 'conf'}"
    for name, module in list(sys.modules.items()):
        if str(vars(module).get("__file__")).startswith(str(folder)):
            del sys.modules[name]
