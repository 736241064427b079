"""The framework runs without the studio, and its results don't depend on it."""

import os
import shutil
import subprocess
import sys

import pytest
from command_line import ROOT

from tempcons.base.settings.catalogue import Catalogue
from tempcons.base.settings.recipes import plain_values
from tempcons.run.arguments import compose
from tempcons.run.record import code_digests

LEAST = "debug=default clip.num_frames=2 metrics.every_epochs=0 ~logger"
STYLES = "nada_sketch", "nada_pixar", "nada_disney_princess", "nada_elf", "nada_zombie"
EDITS = *STYLES, "eyeglasses", "beard", "glasses_off"
START = """
import pathlib, sys, tempcons
from tempcons.__main__ import main

assert pathlib.Path(tempcons.__file__).is_relative_to(pathlib.Path.cwd())

def command(line):
    sys.argv[1:] = line.split()
    main()
"""
# The sweep has the real networks. The phases are slow with those, and import the same code with small random ones.
WHOLE_RUNS = f"""
from tiny_assets import random_weights

with random_weights(pathlib.Path("weights").absolute()):
    for edit in {EDITS}:
        command(f"edit={{edit}} phase=full phase1.steps=1 phase2.steps=1 output.root=outputs/{{edit}} {LEAST}")
    result = tempcons.load("outputs/nada_sketch/latest")
    result = tempcons.make_consistent(result.generator, result.codes, "phase1.steps=1", "phase2.steps=1")
    print("frames:", len(result.frames))
command("steady outputs/beard/latest/input.mp4 outputs/beard/latest/direct.mp4")
"""


def sweep_over(edits):
    return f'command("-m edit={",".join(edits)} phase=direct sweep.name=edits {LEAST}")'


@pytest.mark.slow
def test_a_copy_without_the_studio_keeps_its_sweep_and_runs_the_papers_edits(tmp_path):
    for folder in "tempcons", "conf":
        shutil.copytree(ROOT / folder, tmp_path / folder, ignore=shutil.ignore_patterns("__pycache__"))

    def run(*parts):
        paths = map(str, [tmp_path, ROOT, ROOT / "tests" / "helpers", os.environ["PYTHONPATH"]])
        environment = os.environ | {"PYTHONPATH": os.pathsep.join(paths)}
        arguments = [sys.executable, "-c", "\n".join([START, *parts])]
        ended = subprocess.run(arguments, cwd=tmp_path, env=environment, capture_output=True, encoding="utf-8")
        assert ended.returncode == 0, ended.stderr
        return ended.stdout + ended.stderr

    run(sweep_over(["nada_sketch", "beard"]))
    shutil.rmtree(tmp_path / "tempcons" / "studio")
    printed = run(sweep_over(EDITS), WHOLE_RUNS)
    assert printed.count("is already finished") == 2
    assert len(list(tmp_path.glob("outputs/sweeps/*/*/metrics.json"))) == len(EDITS)
    assert all((tmp_path / "outputs" / edit / "latest" / "full.mp4").is_file() for edit in EDITS)
    assert list(tmp_path.glob("outputs/*/steady.mp4"))
    assert "frames: 2" in printed


@pytest.mark.parametrize(
    ("setting", "needs_studio"),
    [
        ("edit=nada_sketch", False),
        ("edit=[smile,beard:0.5]", False),
        ("people=[smile+beard@320x180,nada_elf]", False),
        ("edit=older", True),
        ("edit=depp", True),
        ("edit=curly hair", True),
        ("edit=[smile,older]", True),
        ("edit=[smile,red lipstick]", True),
        ("people=[smile,beard+freckles]", True),
    ],
)
def test_the_studios_code_counts_only_for_the_runs_that_use_it(setting, needs_studio):
    digests = code_digests(plain_values(compose([setting])), Catalogue())
    assert ("tempcons.studio" in digests) == needs_studio
