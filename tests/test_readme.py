"""The commands in the README's code blocks are accepted."""

import re
import shlex

import pytest
from composed import parsed
from tiny import ROOT

from tempcons.settings.cli import expand_arguments
from tempcons.sweep.names import expand_jobs

# Files of the reader's that must exist.
FILES = ("edit.file=", "baselines.folder=")


def commands() -> list[str]:
    """Lines ``python train.py ...``, whole where they go over several."""
    blocks = re.findall(
        r"^```\w*\n(.*?)^```", (ROOT / "README.md").read_text(encoding="utf-8"), re.MULTILINE | re.DOTALL
    )
    lines = "\n".join(blocks).replace("\\\n", " ").splitlines()
    return [line for line in lines if line.startswith("python train.py")]


@pytest.mark.parametrize("command", commands())
def test_a_command_is_accepted(command):
    arguments = expand_arguments(shlex.split(command, comments=True)[2:])
    settings = [a for a in arguments if not a.startswith("-") and "=" in a and not a.startswith("hydra")]
    there = [f"{a.partition('=')[0]}={ROOT}/README.md" if a.startswith(FILES) else a for a in settings]
    jobs = expand_jobs(there)
    for job in (jobs[0], jobs[-1]):
        parsed(*job)


def test_there_are_some():
    assert commands()
