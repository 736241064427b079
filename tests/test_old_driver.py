"""Real processes on a machine whose driver is too old. A stand-in for the driver's libraries reports one card."""

import os
import shutil
import subprocess
import sys

import pytest
import torch

pytestmark = [
    pytest.mark.slow,
    pytest.mark.skipif(sys.platform != "linux", reason="the stand-in is a library for Linux"),
    pytest.mark.skipif(not shutil.which("cc"), reason="there is no C compiler"),
    pytest.mark.skipif(torch.version.cuda is None, reason="this build of PyTorch loads no driver"),
]

# What each function answers. No supported build of PyTorch runs on CUDA 11.4.
ANSWERS = {"cuDriverGetVersion": 11040, "nvmlDeviceGetCount_v2": 1}
INITIALISERS = ("cuInit", "nvmlInit", "nvmlInit_v2")
PROGRAM = """
import pytorch_lightning as pl
import torch
import tempcons

generator = torch.nn.Sequential(torch.nn.ConvTranspose2d(4, 3, 8, stride=8), torch.nn.Tanh())
codes = torch.randn(1, 4, 8, 8) + 0.1 * torch.randn(3, 4, 8, 8)
settings = "trainer=cpu", "phase1.steps=1", "phase2.steps=1"
tempcons.make_consistent(generator, codes, *settings)
phases = tempcons.prepare_phases(generator, codes, *settings)
assert torch.cuda.is_available(), "Lightning's check, which counts the stand-in's card, is back"
trainer = pl.Trainer(accelerator="cpu", max_steps=1, logger=False, enable_checkpointing=False)
trainer.fit(phases.latent_phase(), phases.pairs())
"""


@pytest.fixture
def python(tmp_path):
    """Runs Python with the stand-in."""
    source = [f"int {name}(int *out) {{ out[0] = {value}; return 0; }}" for name, value in ANSWERS.items()]
    source += [f"int {name}() {{ return 0; }}" for name in INITIALISERS]
    (tmp_path / "driver.c").write_text("\n".join(source), encoding="utf-8")
    for library in ("libcuda.so.1", "libnvidia-ml.so.1"):
        subprocess.run(["cc", "-shared", "-o", library, "driver.c"], cwd=tmp_path, check=True)

    def run(*arguments):
        folders = filter(None, [str(tmp_path), os.environ.get("LD_LIBRARY_PATH")])
        variables = os.environ | {"LD_LIBRARY_PATH": ":".join(folders), "CUDA_VISIBLE_DEVICES": "0"}
        command = [sys.executable, *arguments]
        return subprocess.run(command, cwd=tmp_path, env=variables, capture_output=True, encoding="utf-8")

    return run


def test_all_stages_run_on_the_cpu_with_one_warning(python):
    process = python("-m", "tempcons", "doctor", "clip.num_frames=2", "inversion=encoder")
    assert process.returncode == 0, process.stdout + process.stderr
    assert "GPU: the GPU's driver can't run CUDA" in process.stdout
    assert process.stderr.count("computing on the CPU, without a GPU: the GPU's driver") == 1
    assert "UserWarning" not in process.stderr


def test_the_functions_and_a_users_trainer_run_on_the_cpu(python):
    process = python("-c", PROGRAM)
    assert process.returncode == 0, process.stderr
