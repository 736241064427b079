"""``family=ffhq``: the paper's settings, and end-to-end runs with small random networks in the official layouts.

The runs use a simulated GPU, so that a tensor left on the wrong device fails here too.
"""

import json
import math
import pickle
import shutil
from collections.abc import Iterator
from pathlib import Path
from typing import Any
from unittest.mock import patch

import pytest
import torch
from composed import parsed
from pretend_gpu import a_gpu, pretended_gpu
from safetensors.torch import load_file
from tiny import same_state
from tiny_assets import random_weights
from tiny_family import face_clip
from tiny_official import generator, write_weights

from tempcons.editing.edit import edit
from tempcons.editing.inversion.methods import PTI
from tempcons.errors import WeightsError
from tempcons.faces.edited_crops import EditedCrops
from tempcons.networks.family import load_family
from tempcons.networks.training.settings import steps_for
from tempcons.networks.weights import registry
from tempcons.networks.weights.settings import ENCODERS
from tempcons.networks.weights.stored import saved_codes
from tempcons.run import pipeline

FRAMES = 2
SMALL_NETWORKS = (
    "family.size=null",
    *(f"family.flow.{setting}" for setting in ("weights=raft-small", "size=48", "updates=1")),
    "~family.second_flow",
    "+family.second_flow={_target_: tempcons.networks.flow.FarnebackFlow}",
)


def test_the_papers_settings():
    config = parsed("family=ffhq", "edit=eyeglasses", "phase=both")
    assert (config.recipe.recipe, config.recipe.alpha) == ("paper", 0.12)
    assert isinstance(config.inversion, PTI)
    assert config.inversion.encoder == "e4e"
    pivotal = config.inversion.pivotal
    assert pivotal is not None
    assert steps_for(150, pivotal.steps, growth=1) == 200 * 150
    needed = ["alexnet", "raft-large", "raft-small", "stylegan2-ada-ffhq", "e4e-ffhq", "styleclip-eyeglasses"]
    assert config.official_weights() == [*needed, "face-mesh", "eye-landmarks", "person-segmenter"]


@pytest.mark.parametrize(
    ("inversion", "encoder"),
    [("pti", "e4e"), ("joint", "encoder"), ("optimization", None), *((name, name) for name in ("encoder", *ENCODERS))],
)
def test_in_domain_edits_accept_every_inversion(inversion, encoder):
    config = parsed("family=ffhq", "edit=smile", f"inversion={inversion}")
    assert config.inversion.encoder == encoder
    assert set(config.official_weights()) <= set(registry.entries())


def test_all_missing_weights_are_listed_before_any_stage(tmp_path, monkeypatch):
    monkeypatch.setenv(registry.CACHE_VARIABLE, str(tmp_path))
    monkeypatch.setattr("tempcons.run.preflight.fetch_packaged", lambda names: None)
    config = parsed("family=ffhq", "edit=beard", f"output.cache={tmp_path}/cache")
    with pytest.raises(WeightsError, match=r"python -m tempcons weights fetch") as caught:
        pipeline.run_pipeline(config, tmp_path / "run")
    assert all(name in str(caught.value) for name in config.official_weights())
    assert not list((tmp_path / "cache").iterdir())


@pytest.fixture(scope="module")
def base(tmp_path_factory) -> Iterator[Path]:
    folder = tmp_path_factory.mktemp("ffhq")
    face_clip(folder, FRAMES)
    with random_weights(folder / "weights") as downloads:
        write_weights(downloads)
        yield folder


def run(base: Path, name: str, *overrides: str) -> tuple[dict[str, Any], dict[str, Path], EditedCrops]:
    """Run the pipeline. Return the metrics, the last cache folder of each stage, and the direct edit."""
    quick = (
        f"clip.path={base}/talk.mp4",
        f"align.landmarks_path={base}/points.npy",
        *SMALL_NETWORKS,
        "phase1.epochs=1",
        "phase2.epochs=1",
        "logger.wandb=disabled",
        "metrics.every_epochs=0",
        f"output.root={base}/outputs",
        f"output.cache={base}/cache",
    )
    folder = base / "outputs" / name
    edits = []

    def record_edit(*arguments: Any) -> EditedCrops:
        edits.append(edit(*arguments[:-1], with_unedited=True))  # the tests compare with the unedited codes
        return edits[-1]

    with a_gpu(), patch("tempcons.run.stages.reference_frames.edit", record_edit):
        pipeline.run_pipeline(parsed("family=ffhq", *quick, *overrides), folder)
    steps = json.loads((folder / "manifest.json").read_text(encoding="utf-8"))["steps"]
    return (
        json.loads((folder / "metrics.json").read_text(encoding="utf-8")),
        {s["step"]: Path(s["path"]) for s in steps},
        edits[0],
    )


@pytest.mark.gpu
@pytest.mark.slow
def test_in_domain_with_every_baseline(base):
    """PTI on e4e codes, a StyleCLIP mapper, both phases, compositing."""
    baselines = (
        "baselines=[latent_transformer,wplus,dvp]",
        "baselines.dvp.epochs=1",
        "baselines.dvp.width=2",
    )
    metrics, steps, edited = run(base, "in", "edit=eyeglasses", "inversion.pivotal.steps=20", *baselines)
    for name in ("direct", "phase1", "phase2", "latent_transformer", "wplus", "dvp"):
        assert math.isfinite(metrics[name]["distance"]), name
    assert metrics["phase2"]["distance"] > 0
    tuned = load_file(steps["invert"] / "generator.safetensors")
    assert not torch.equal(tuned["conv1.conv.weight"], generator(1).conv1.conv.weight)
    assert not edited.codes.equal(edited.unedited.codes)
    assert same_state(edited.generator, generator(1).state_dict() | tuned)


@pytest.mark.gpu
@pytest.mark.slow
def test_out_of_domain(base):
    """ReStyle codes, a StyleGAN-NADA generator whose last layers stay frozen."""
    metrics, steps, edited = run(base, "out", "edit=nada_elf", "inversion=restyle_psp", "phase=both")
    assert math.isfinite(metrics["phase2"]["distance"])
    assert edited.codes.equal(saved_codes(steps["codes"] / "codes.safetensors"))
    assert same_state(edited.generator, generator(2).state_dict())
    tuned = load_file(steps["phase2"] / "generator.safetensors")
    assert "conv1.conv.weight" in tuned
    assert not [name for name in tuned if name.startswith(("style.", "convs.7.", "to_rgbs.3."))]
    assert "moved" not in metrics, "the paper's recipe has no motion step"


@pytest.mark.gpu
@pytest.mark.slow
def test_files_replace_the_names_of_the_encoder_and_the_edit(base):
    encoder, style = (shutil.copy(registry.entry(name).path, base) for name in ("restyle-psp-ffhq", "nada-elf"))
    named = "edit=nada_elf", "inversion=restyle_psp", "phase=direct"
    files = f"inversion.network={encoder}", f"edit.ffhq.weights={style}"
    assert {"restyle-psp-ffhq", "nada-elf"}.isdisjoint(parsed("family=ffhq", *named, *files).official_weights())
    *_, by_name = run(base, "names", *named)
    *_, by_file = run(base, "files", *named, *files)
    assert by_file.codes.equal(by_name.codes)
    assert same_state(by_file.generator, by_name.generator.state_dict())


@pytest.mark.gpu
@pytest.mark.slow
@pytest.mark.parametrize(
    "settings",
    ["recipe=tempcons edit=nada_elf inversion=restyle_psp", "residual_motion=true inversion=e4e stitch=tuned"],
)
def test_the_motion_step_reaches_the_delivered_video(base, settings):
    tuning = ["stitch.tuning.steps=1"] if "tuned" in settings else []
    metrics, steps, _ = run(base, "moved", *settings.split(), *tuning)
    assert "motion" in steps
    assert metrics["moved"]["distance"] != metrics["phase2"]["distance"]
    assert math.isfinite(metrics["full_frames"]["result"]["change"])
    assert ("direct" in metrics["full_frames"]) == (not tuning), "it would take a second stitch tuning"


@pytest.mark.gpu
@pytest.mark.slow
def test_the_controls_add_a_stitch_tuning_without_the_phases(base):
    settings = "residual_motion=true", "inversion=e4e", "stitch=tuned", "stitch.tuning.steps=1"
    metrics, _, _ = run(base, "controls", *settings, "metrics.controls=true")
    assert metrics["full_frames"]["direct"]["change"] != metrics["full_frames"]["result"]["change"]


@pytest.mark.gpu
@pytest.mark.slow
@pytest.mark.parametrize(
    "inversion",
    [
        ["optimization", "inversion.projection.steps=2"],
        ["joint", "inversion.pivot=e4e", "inversion.codes.steps=2"],
    ],
)
def test_a_direction_with_other_inversions(base, inversion):
    *_, edited = run(base, inversion[0], "phase=direct", "edit=smile", f"inversion={inversion[0]}", *inversion[1:])
    torch.testing.assert_close(edited.codes, edited.unedited.codes + 3)


def test_the_simulated_gpu_rejects_mixed_devices():
    with pretended_gpu():
        on_cpu = torch.ones(3)
        on_gpu = torch.ones(3, device="cuda")
        assert (on_gpu + 1).device.type == "cuda"
        assert (on_gpu.cpu() + on_cpu).device.type == "cpu"
        with pytest.raises(RuntimeError, match="same device"):
            on_cpu + on_gpu
        with pytest.raises(TypeError, match="numpy"):
            on_gpu.numpy()
    assert torch.ones(3).device.type == "cpu"
    assert not torch.cuda.is_available()


@pytest.mark.slow
def test_the_networks_can_be_sent_to_other_processes(base):
    family = load_family(parsed("family=ffhq", *SMALL_NETWORKS).family, torch.device("cpu"))
    flow, generator = pickle.loads(pickle.dumps((family.flow, family.generator)))
    images = generator.synthesis(family.sample_codes(2, torch.Generator().manual_seed(0))).clamp(-1, 1)
    assert same_state(generator, family.generator.state_dict())
    torch.testing.assert_close(flow.pair(*images.split(1)), family.flow.pair(*images.split(1)))
