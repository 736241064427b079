"""Writes figures into Markdown pages, between comments that name them, and says where they were measured."""

import platform
import re
import subprocess
from collections.abc import Iterable, Mapping
from pathlib import Path

from tempcons.api import compose
from tempcons.errors import InputError
from tempcons.runtime.cpu_quota import available_cpus

BLOCK = re.compile(r"<!-- figures: (\w+) -->\n.*?<!-- end -->", re.DOTALL)
MEASURED_PATHS = "tempcons", "conf", "train.py", "requirements.txt", ":!*.md"


def measured_commit(checkout: Path) -> str:
    """Return the last commit that changed what is measured; raise InputError if that has uncommitted changes."""
    changes, commit = (
        subprocess.run(
            ["git", *command, "--", *MEASURED_PATHS], cwd=checkout, capture_output=True, text=True, check=False
        )
        for command in (["status", "--porcelain"], ["log", "-1", "--format=%h"])
    )
    if changes.stdout or commit.returncode:
        raise InputError("figures", f"the code in {checkout} is not that of a commit", "commit it with git first")
    return commit.stdout.strip()


def describe_machine() -> str:
    """Name the processor, its usable cores, and the device and precision of training."""
    info, trainer = Path("/proc/cpuinfo"), compose().trainer
    named = re.search(r"model name\s*: (.+)", info.read_text(encoding="utf-8")) if info.exists() else None
    processor, gpu = named[1] if named else platform.machine(), "a GPU" if trainer.uses_gpu else "no GPU"
    return f"{available_cpus()} cores ({processor}) and {gpu}, with `trainer.precision={trainer.used_precision}`"


def fill_pages(pages: Iterable[Path], figures: Mapping[str, str], keep_others: bool = False) -> None:
    """Replace the contents of the pages' blocks. Raises InputError, and writes nothing, unless the names match.

    Args:
        keep_others: blocks without a figure stay as they are.
    """
    texts = {page: page.read_text(encoding="utf-8") for page in pages}
    blocks = {name for text in texts.values() for name in BLOCK.findall(text)}
    if unmatched := set(figures) - blocks if keep_others else set(figures) ^ blocks:
        finding = f"blocks and figures differ in {', '.join(sorted(unmatched))}"
        raise InputError("figures", finding, "give each figure a block: <!-- figures: NAME -->, then <!-- end -->")
    filled = {name: f"<!-- figures: {name} -->\n{figure}\n<!-- end -->" for name, figure in figures.items()}
    for page, text in texts.items():
        page.write_text(BLOCK.sub(lambda block: filled.get(block[1], block[0]), text), encoding="utf-8")
