"""The scripts run under the names that earlier releases gave them."""

import subprocess
import sys
from importlib.util import find_spec
from pathlib import Path

from tiny import ROOT

from experiments.old_names import SCRIPTS


def test_every_old_name_leads_to_a_script():
    for name in SCRIPTS:
        assert '__name__ == "__main__"' in Path(find_spec(f"experiments.{name}").origin).read_text("utf-8"), name
    assert find_spec("experiments.no_such_script") is None


def test_an_old_command_runs():
    output = subprocess.check_output([sys.executable, "-m", "experiments.dashboard", "--help"], cwd=ROOT, text=True)
    assert "--group" in output
