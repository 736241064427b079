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

LEAST = "debug=default clip.num_frames=3 ~logger"
SWEEP = f"-m edit=nada_sketch phase=latent seed=0,1 sweep.name=seeds phase1.steps=1 {LEAST}"
STYLES = "nada_sketch", "nada_pixar", "nada_disney_princess", "nada_elf", "nada_zombie"
EDITS = *STYLES, "eyeglasses", "beard", "glasses_off"
TRAINED = "nada_sketch", "eyeglasses"  # the phases are slow, and all edits of a domain share their code
PROGRAM = """
import sys, tempcons
from tempcons.__main__ import main

assert tempcons.__file__.startswith(sys.argv[1])
for command in sys.argv[2:]:
    sys.argv[1:] = command.split()
    main()
"""
CONSISTENT = """
result = tempcons.load("outputs/nada_sketch/latest")
result = tempcons.make_consistent(result.generator, result.codes, "phase1.steps=1", "phase2.steps=1")
print("frames:", len(result.frames))
"""


def whole_run(edit):
    steps = int(edit in TRAINED)
    return f"edit={edit} phase=full phase1.steps={steps} phase2.steps={steps} output.root=outputs/{edit} {LEAST}"


@pytest.mark.slow
def test_a_copy_without_the_studio_keeps_its_sweep_and_runs_the_papers_edits(tmp_path):
    for folder in "tempcons", "conf":
        shutil.copytree(ROOT / folder, tmp_path / folder, ignore=shutil.ignore_patterns("__pycache__"))

    def run(program, *commands):
        environment = os.environ | {"PYTHONPATH": os.pathsep.join([str(tmp_path), os.environ["PYTHONPATH"]])}
        arguments = [sys.executable, "-c", program, str(tmp_path), *commands]
        ended = subprocess.run(arguments, cwd=tmp_path, env=environment, capture_output=True, encoding="utf-8")
        assert ended.returncode == 0, ended.stderr
        return ended.stdout + ended.stderr

    run(PROGRAM, SWEEP)
    shutil.rmtree(tmp_path / "tempcons" / "studio")
    runs = map(whole_run, EDITS)
    steady = "steady outputs/beard/latest/input.mp4 outputs/beard/latest/direct.mp4"
    printed = run(PROGRAM + CONSISTENT, SWEEP.replace("0,1", "0,1,2"), *runs, steady)
    assert printed.count("is already finished") == 2
    assert len(list(tmp_path.glob("outputs/sweeps/*/*/metrics.json"))) == 3
    assert all((tmp_path / "outputs" / edit / "latest" / "full.mp4").is_file() for edit in EDITS)
    assert list(tmp_path.glob("outputs/*/steady.mp4"))
    assert "frames: 3" in printed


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
