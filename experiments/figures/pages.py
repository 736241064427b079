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


def fill_pages(pages: Iterable[Path], figures: Mapping[str, str]) -> None:
    """Replace the contents of the pages' blocks. Raises InputError, and writes nothing, unless the names match."""
    texts = {page: page.read_text(encoding="utf-8") for page in pages}
    if unmatched := {name for text in texts.values() for name in BLOCK.findall(text)} ^ set(figures):
        finding = f"blocks and figures differ in {', '.join(sorted(unmatched))}"
        raise InputError("figures", finding, "give each figure a block: <!-- figures: NAME -->, then <!-- end -->")
    for page, text in texts.items():
        filled = BLOCK.sub(lambda block: f"<!-- figures: {block[1]} -->\n{figures[block[1]]}\n<!-- end -->", text)
        page.write_text(filled, encoding="utf-8")
