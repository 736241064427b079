"""The coarse passes on the low-resolution proxy: the codes of a draft, and the noise of a long clip."""

from dataclasses import replace

import pytest
import torch
from pretend_gpu import GPU, a_gpu
from small_family import small_clip, small_context
from tiny import same_state, state_copy
from tiny_family import tiny_family

from tempcons.api import compose
from tempcons.base.frames import Frames, to_frames
from tempcons.editing.inversion import frame_data, learned_noise
from tempcons.editing.inversion.joint_codes import JointCodes
from tempcons.editing.inversion.learned_noise import LearnedNoise
from tempcons.networks.family import load_family
from tempcons.run.metrics.reconstruction import psnr

pytestmark = pytest.mark.slow

CPU = torch.device("cpu")


@pytest.fixture(scope="module")
def family():
    return load_family(compose().family, CPU, "encoder")


@pytest.fixture(scope="module")
def aligned(family):
    """Five frames of one face that turns into another."""
    first, other = family.sample_codes(2, torch.Generator().manual_seed(0))
    with torch.no_grad():
        images = family.generator.synthesis(torch.stack([first.lerp(other, index / 8) for index in range(5)]))
    return replace(small_clip(tiny_family())[1], frames=Frames(to_frames(images)))


def test_the_full_run_continues_a_draft_and_ends_as_without_one(tmp_path, monkeypatch, family, aligned):
    config = replace(compose("inversion.codes.steps=2", "inversion.codes.rough_ratio=5").inversion, noise=None)
    monkeypatch.setattr(frame_data, "EPOCH_STEPS", 3)
    steps, step = [], JointCodes.training_step
    monkeypatch.setattr(JointCodes, "training_step", lambda *args: steps.append(1) or step(*args))

    def codes_and_steps(folder, draft=False):
        steps.clear()
        return config.invert(aligned, small_context(tmp_path / folder, family), draft).codes, len(steps)

    _, early = codes_and_steps("a", True)
    continued, rest = codes_and_steps("a")
    alone, total = codes_and_steps("b")
    assert 0 < early < total / 2
    assert early + rest == total
    assert torch.equal(continued, alone)


def test_the_noise_of_a_long_clip_has_more_motion_components_and_resumes(tmp_path, monkeypatch, family, aligned):
    settings = "inversion.noise.steps=3", "inversion.noise.changes=2", "inversion.noise.finest_ratio=0"
    config = replace(compose(*settings).inversion, codes=None)

    def inverted(folder):
        return config.invert(aligned, small_context(tmp_path / folder, family))

    def stop_after_coarse_pass(self, *args):
        if self.generator.size == family.size:
            raise KeyboardInterrupt
        return step(self, *args)

    short = inverted("short")
    step = LearnedNoise.training_step
    monkeypatch.setattr(learned_noise, "MAX_FIT_FRAMES", 3)
    with monkeypatch.context() as patch, pytest.raises(KeyboardInterrupt):
        patch.setattr(LearnedNoise, "training_step", stop_after_coarse_pass)
        inverted("stopped")
    resumed = inverted("stopped")
    long = inverted("long")
    assert same_state(resumed.generator, state_copy(long.generator))
    assert torch.equal(resumed.codes, long.codes)
    components = [
        [len(noise) - 1 for noise in latents.generator.const_noises() if noise.shape[1] > 1]
        for latents in (short, long)
    ]
    assert components == [[2, 2, 0], [4, 2, 0]]
    before = psnr(short.generator.synthesis(short.codes).clamp(-1, 1), aligned.frames.images())
    after = psnr(long.generator.synthesis(long.codes).clamp(-1, 1), aligned.frames.images())
    assert after > before


@pytest.mark.gpu
def test_a_long_clip_is_inverted_on_a_gpu_as_on_the_cpu(tmp_path, monkeypatch, family, aligned):
    config = replace(compose("inversion.noise.steps=2").inversion, codes=None)
    monkeypatch.setattr(learned_noise, "MAX_FIT_FRAMES", 3)
    cpu_latents = config.invert(aligned, small_context(tmp_path / "cpu", family))
    with a_gpu():
        on_gpu = load_family(compose("family.size=256").family, GPU, "encoder")
        gpu_latents = config.invert(aligned, small_context(tmp_path / "gpu", on_gpu))
    errors = [
        psnr(latents.generator.synthesis(latents.codes).clamp(-1, 1), aligned.frames.images())
        for latents in (cpu_latents, gpu_latents)
    ]
    assert errors[1] == pytest.approx(errors[0], abs=0.05)
