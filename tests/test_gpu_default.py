"""A GPU's default run with the default family: on the simulated device, and with the settings that give it on a CPU."""

import json
import re
from dataclasses import replace
from pathlib import Path

import numpy as np
import pytest
import torch
from composed import parsed
from pretend_gpu import CPU, GPU, a_gpu
from tiny import ROOT, tiny_codes, tiny_mobile
from tiny_assets import random_weights
from tiny_family import face_clip

from tempcons.networks.family import load_family_generator
from tempcons.networks.render import render_batch, render_frames
from tempcons.run import pipeline
from tempcons.run.config import Config

pytestmark = pytest.mark.slow

EDITS = {"default": [], "sketch": ["edit=nada_sketch"], "zombie": ["edit=nada_zombie"]}
ONE_STEP = [f"{fit}.steps=1" for fit in ("inversion.codes", "phase1", "phase2")] + ["phase1.epochs=1"]


def documented_settings() -> list[str]:
    """Return the settings that give a GPU's default run on a CPU, as the manual has them."""
    page = (ROOT / "docs" / "gpus.md").read_text(encoding="utf-8")
    [settings] = re.findall(r"^python train\.py (trainer=cpu .*)$", page, re.MULTILINE)
    return settings.split()


def in_effect(config: Config, device: torch.device) -> Config:
    """Fill in the settings that depend on the device, and leave out those that only choose it."""
    size = load_family_generator(config.family, device)[0].size
    trainer = replace(config.trainer, name="", accelerator="auto", precision=config.trainer.used_precision)
    composed = config.composed | {"trainer": None, "family": config.composed["family"] | {"size": size}}
    return replace(config, family=replace(config.family, size=size), trainer=trainer, composed=composed)


@pytest.mark.parametrize("edit", EDITS)
def test_the_documented_settings_differ_from_a_gpus_default_only_in_the_device(edit, monkeypatch):
    monkeypatch.setattr(torch.cpu, "_is_avx512_bf16_supported", lambda: True)  # such a CPU has another default
    on_cpu = in_effect(parsed(*EDITS[edit], *documented_settings()), CPU)
    monkeypatch.setattr("tempcons.networks.training.gpu.gpu_problem", lambda: None)
    on_gpu = in_effect(parsed(*EDITS[edit]), GPU)
    assert on_cpu.composed == on_gpu.composed
    assert on_cpu == on_gpu
    assert (on_gpu.family.size, on_gpu.composed["budget"]["name"]) == (512, "thorough")


def run(folder: Path, *settings: str) -> dict:
    """Run the pipeline with one step in each fit and a cache of its own, and return the metrics."""
    outputs = f"output.root={folder}", f"output.cache={folder}/cache", "logger.wandb=disabled"
    pipeline.run_pipeline(parsed(*ONE_STEP, *outputs, *settings), folder)
    return json.loads((folder / "metrics.json").read_bytes())


def stage(folder: Path, name: str) -> tuple[dict, np.ndarray]:
    """Return what a run's stage depends on, without earlier results, which rounding changes; and its frames."""
    [manifest] = folder.glob(f"cache/{name}/*/manifest.json")
    depends = json.loads(manifest.read_bytes())["depends"]
    inputs = depends | {"inputs": depends["inputs"] | dict.fromkeys(("latents", "video", "target", "codes"))}
    return inputs, np.load(manifest.with_name("frames.npy")).astype(int)


@pytest.mark.gpu
def test_a_cpu_repeats_the_run_of_a_gpu(tmp_path):
    """With small random networks."""
    clip, points = face_clip(tmp_path, 2)
    settings = f"clip.path={clip}", f"align.landmarks_path={points}", *EDITS["default"]
    with random_weights(tmp_path / "weights"):
        run(tmp_path / "cpu", *settings, *documented_settings())
        with a_gpu():
            run(tmp_path / "gpu", *settings)
    for name in ("edit", "phase1", "phase2"):
        cpu_inputs, cpu_frames = stage(tmp_path / "cpu", name)
        gpu_inputs, gpu_frames = stage(tmp_path / "gpu", name)
        assert cpu_inputs == gpu_inputs, name
        assert np.abs(cpu_frames - gpu_frames).max() <= 1, name
    trained = stage(tmp_path / "cpu", "phase2")[1]
    direct = stage(tmp_path / "cpu", "edit")[1]
    assert np.abs(cpu_frames - gpu_frames).mean() < 0.25 * np.abs(trained - direct).mean()


@pytest.mark.gpu
def test_the_real_networks_run_on_a_gpu_and_the_first_lines_say_how(tmp_path, caplog):
    """At half of a GPU's default size, which the test of the documented settings checks."""
    with caplog.at_level("INFO"), a_gpu():
        metrics = run(tmp_path, "clip.num_frames=2", "metrics.every_epochs=0", "family.size=256", *EDITS["zombie"])
    first_lines = "\n".join(caplog.messages[:4])
    assert re.search(r"device: cuda \(.+, \d+ GB\), generator: 256 px, budget: thorough", first_lines)
    assert metrics["phase2"]["lpips"] > 0
    assert metrics["full_frames"]["result"]["change"] > 1


@pytest.mark.parametrize(("gigabytes", "size", "batch"), [(4, 512, 8), (8, 1024, 4), (24, 512, 32), (1, 1024, 1)])
def test_a_batch_suits_the_memory(gigabytes, size, batch):
    assert render_batch(gigabytes << 30, size) == batch


@pytest.mark.gpu
def test_frames_do_not_depend_on_the_batch_size(monkeypatch):
    generator = tiny_mobile()
    batches = []
    codes = tiny_codes(generator, 5)
    synthesis = generator.synthesis
    on_cpu = render_frames(generator, codes, None, CPU).take(slice(None)).astype(int)
    monkeypatch.setattr(generator, "synthesis", lambda batch: batches.append(len(batch)) or synthesis(batch))
    monkeypatch.setattr("tempcons.networks.render.MAX_BATCH_SIZE", 3)
    with a_gpu():
        on_gpu = render_frames(generator, codes, None, GPU).take(slice(None))
    assert batches == [3, 2]
    assert np.abs(on_gpu - on_cpu).max() <= 1
