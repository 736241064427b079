"""The baselines, run with small random networks."""

from dataclasses import replace
from pathlib import Path

import numpy as np
import pytest
import torch
from PIL import Image
from small_family import one_edit, phases_of, small_clip, small_context, small_family
from tiny import FRAMES, STYLE_DIM, tiny_edited, tiny_recipe

from tempcons.base.frames import Frames, to_frames
from tempcons.errors import InputError
from tempcons.faces.edited_crops import EditedCrops
from tempcons.run.baselines.explicit import FreeResiduals, optimise_codes
from tempcons.run.baselines.methods import (
    Baseline,
    DeepVideoPriorBaseline,
    EditBaseline,
    ExplicitBaseline,
    ExternalBaseline,
)

pytestmark = pytest.mark.slow


def run(baseline: Baseline, cache: Path, edited: EditedCrops | None = None, seed: int = 0) -> Frames:
    context = small_context(cache, seed=seed)
    return baseline.frames(edited or tiny_edited(), small_clip(context.family)[0], tiny_recipe(), context)


@pytest.fixture(scope="module")
def flickering() -> tuple[EditedCrops, torch.Tensor]:
    """Return an edit that inverts the input's colours and flickers in brightness, and the same without flicker."""
    coarse = torch.rand(1, 3, 6, 8, generator=torch.Generator().manual_seed(0)) - 0.5
    wide = torch.nn.functional.interpolate(coarse, size=(18, 24), mode="bicubic")
    original = torch.cat([wide[..., t : t + 20] for t in range(4)])
    jumps = torch.tensor([0.15, -0.15, 0.15, -0.15]).view(4, 1, 1, 1)
    edited = replace(tiny_edited(), aligned=Frames(to_frames(original)), frames=Frames(to_frames(jumps - original)))
    return edited, -original


def test_a_video_prior_learns_the_edit_without_its_flicker(flickering, tmp_path):
    edited, clean = flickering
    config = DeepVideoPriorBaseline(epochs=20, lr=3e-3, lambda_perceptual=0, coarse_to_fine=False, width=4)
    result = run(config, tmp_path, edited)
    assert len(result) == 4
    assert result.size == (18, 20)
    images = result.images()
    assert (images - clean).abs().mean() < 0.5 * (edited.aligned.images() - clean).abs().mean()
    brightness = [frames.images().mean((1, 2, 3)).diff().abs().mean() for frames in (edited.frames, result)]
    assert brightness[1] < 0.3 * brightness[0]


def test_a_video_prior_depends_on_settings_and_seed(tmp_path):
    short = DeepVideoPriorBaseline(epochs=2, lr=1e-4, lambda_perceptual=0, coarse_to_fine=True, width=2)
    first = run(short, tmp_path / "a")
    again = run(short, tmp_path / "b")
    assert np.array_equal(first.array, again.array)
    for other in (run(replace(short, width=3), tmp_path / "a"), run(short, tmp_path / "a", seed=1)):
        assert not np.array_equal(other.array, first.array)


def test_explicit_optimisation_updates_each_code_separately(tmp_path):
    edited = tiny_edited()
    residuals = FreeResiduals(edited.codes)
    residuals.residuals.data += torch.arange(FRAMES).view(-1, 1, 1)
    assert residuals(edited.codes[[3, 0]])[:, 0, 0].tolist() == [3, 0]
    codes = optimise_codes(phases_of(edited, tiny_recipe(), tmp_path), 0.02, tmp_path)
    assert ((codes - edited.codes).flatten(1).abs().amax(dim=1) > 1e-3).all()
    assert run(ExplicitBaseline(lr=0.01), tmp_path).size == edited.frames.size


def test_another_edit_starts_from_the_inversion(tmp_path):
    np.save(tmp_path / "own.npy", np.ones(STYLE_DIM))
    result = run(EditBaseline(one_edit("direction", file=str(tmp_path / "own.npy"))), tmp_path)
    latents, _ = small_clip(small_family())
    with torch.no_grad():
        expected = latents.generator.synthesis(latents.codes + 1).clamp(-1, 1)
    torch.testing.assert_close(result.images(), expected, atol=1.1 / 255, rtol=0)


def write_images(folder: Path, frames: np.ndarray) -> ExternalBaseline:
    folder.mkdir(exist_ok=True)
    for t, frame in enumerate(frames):
        Image.fromarray(frame).save(folder / f"frame{t}.png")
    return ExternalBaseline(str(folder))


def test_results_of_another_tool_are_read_and_checked(tmp_path):
    frames = tiny_edited().frames.array
    cache = tmp_path / "cache"
    assert np.array_equal(run(write_images(tmp_path / "theirs", frames), cache).array, frames)
    changed = write_images(tmp_path / "theirs", frames[::-1])
    assert np.array_equal(run(changed, cache).array, frames[::-1])
    with pytest.raises(InputError, match="4 frames, the direct edit has 5"):
        run(write_images(tmp_path / "short", frames[1:]), cache)
