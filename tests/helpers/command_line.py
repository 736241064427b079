"""``train.py`` as a user starts it, in this process: its argument checks, Hydra, the job, the exit code."""

import logging
import runpy
import sys
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

import pytest
from hydra.core.hydra_config import HydraConfig

ROOT = Path(__file__).parents[2]
PROGRAM = ROOT / "train.py"


@dataclass(frozen=True)
class Ended:
    """How the command ended and what it wrote."""

    code: int
    out: str
    err: str

    @property
    def errors(self) -> list[str]:
        """Lines on stderr that name an error."""
        return [line for line in self.err.splitlines() if line.startswith("error:")]


@contextmanager
def own_logging() -> Iterator[None]:
    """Hydra's log handlers must not outlive the command: they write to streams that close."""
    root = logging.getLogger()
    handlers, level = root.handlers[:], root.level
    try:
        yield
    finally:
        for handler in set(root.handlers) - set(handlers):
            handler.close()
        root.handlers[:] = handlers
        root.setLevel(level)


def train(arguments: list[str], capsys: pytest.CaptureFixture[str], folder: Path = ROOT) -> Ended:
    """Run ``python train.py ARGUMENTS`` from a folder."""
    capsys.readouterr()
    code = 0
    with pytest.MonkeyPatch.context() as patch, own_logging():
        patch.setattr(sys, "argv", [str(PROGRAM), *arguments])
        patch.setattr(HydraConfig.instance(), "cfg", None)  # --cfg leaves it set
        patch.chdir(folder)
        try:
            runpy.run_path(str(PROGRAM), run_name="__main__")
        except SystemExit as stop:
            code = stop.code if isinstance(stop.code, int) else int(stop.code is not None)
    return Ended(code, *capsys.readouterr())


def exit_code(main: Callable[[list[str]], None], arguments: list[str]) -> int:
    """How a command ends."""
    try:
        main(arguments)
    except SystemExit as stop:
        return int(stop.code or 0)
    return 0
