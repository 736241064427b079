"""Help, wrong settings and missing files are answered without importing PyTorch, which takes seconds."""

import subprocess
import sys

import pytest
from command_line import ROOT

from tempcons import commands

pytestmark = pytest.mark.slow

WRONG = (
    *("lamda_r=3", "phase=all", "alpha=-1", "family.size=7", "trainer.devices=0", "edit=mohawk"),
    *("clip.path=none.mp4", "edit=direction edit.file=none.npy", "repeat none", "metrics none.mp4"),
    *("steady none.mp4", "compare none.mp4 edit.mp4", "apply freckles none.mp4"),
)
PROGRAM = """
import sys
sys.path[:0] = sys.argv[1], f"{sys.argv[1]}/tests/helpers"
import pytest
from shared_settings import share_composition
from tempcons.__main__ import main

share_composition(pytest.MonkeyPatch())
for command in sys.argv[2:]:
    sys.argv[1:], code = command.split(), 0
    try:
        main()
    except SystemExit as stop:
        code = stop.code
    assert code == (0 if "--" in command else 1) and "torch" not in sys.modules, command
"""


def test_help_and_errors_need_no_pytorch(tmp_path):
    helps = [f"{name} --help" for name in commands.names()]
    command = [sys.executable, "-c", PROGRAM, str(ROOT), *helps, "--cfg job", *WRONG]
    ended = subprocess.run(command, cwd=tmp_path, capture_output=True, encoding="utf-8", check=False)
    assert ended.returncode == 0, ended.stderr


def test_the_quick_help_is_the_one_that_hydra_prints():
    quick, hydra = (subprocess.check_output([sys.executable, ROOT / "train.py", *a, "--help"]) for a in ([], ["train"]))
    assert quick == hydra
    assert b"nada_sketch" in quick
